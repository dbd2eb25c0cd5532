//go:build cluster

package integration

import (
	"os"
	"os/exec"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var _ = Describe("With 512 MiB of memory and 20 seconds of CPU time", func() {
	It("the plugin refuses a wrong file of 1 GiB", func(ctx SpecContext) {
		wrong := filepath.Join(GinkgoT().TempDir(), "disk.img")
		Expect(os.WriteFile(wrong, nil, 0o600)).To(Succeed())
		Expect(os.Truncate(wrong, 1<<30)).To(Succeed())
		for _, arguments := range [][]string{
			{"preview", "--offline", "-f", wrong},
			{"wait", "--old-value-file", rawManifest("an-old-password"), "--state", wrong},
		} {
			plugin := pluginCommand(ctx, GinkgoT().TempDir(), arguments...)
			capped := exec.CommandContext(ctx, "sh", append([]string{"-c", `ulimit -d 524288 && ulimit -t 20 && exec "$@"`, "sh"}, plugin.Args...)...)
			capped.Env = plugin.Env
			out, _ := capped.CombinedOutput()
			Expect(string(out)).To(ContainSubstring("larger than 64 MiB"))
			Expect(capped.ProcessState.ExitCode()).To(Equal(1))
		}
	}, NodeTimeout(pollTimeout))
})
