package process

import (
	"cmp"
	"errors"
	"os"
	"strings"
)

// ExemptAPIServerFromProxy adds the cluster's own API server to NO_PROXY. HTTPS_PROXY is meant for notifications, but client-go obeys it
// too, and no proxy outside the cluster can reach that address. Call it before the first request, because Go reads the variables once.
func ExemptAPIServerFromProxy() error {
	exempt := cmp.Or(os.Getenv("NO_PROXY"), os.Getenv("no_proxy"))
	if host := os.Getenv("KUBERNETES_SERVICE_HOST"); host != "" && exempt != "*" {
		exempt = strings.TrimPrefix(exempt+","+host, ",")
		return errors.Join(os.Setenv("NO_PROXY", exempt), os.Setenv("no_proxy", exempt)) // Libraries differ in which they prefer.
	}
	return nil
}
