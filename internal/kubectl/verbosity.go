package kubectl

import (
	"flag"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"
	"k8s.io/klog/v2"
)

// maxVerbosity is the highest level at which client-go logs no response body. Even the metadata of a Secret can have its values, in the
// annotation of kubectl apply.
const maxVerbosity = 7

// addVerbosity adds kubectl's flag -v, which makes client-go log to standard error.
func addVerbosity(root *cobra.Command) {
	usage := fmt.Sprintf("Log `level`, as in kubectl: 6 shows each request; levels above %d add nothing, to keep Secrets out of the log",
		maxVerbosity)
	level := root.PersistentFlags().UintP("v", "v", 0, usage)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if !cmd.Flags().Changed("v") {
			return nil
		}
		cmd.SetContext(klog.NewContext(cmd.Context(), klog.Background()))
		var flags flag.FlagSet
		klog.InitFlags(&flags)
		return flags.Set("v", strconv.Itoa(int(min(*level, maxVerbosity))))
	}
}
