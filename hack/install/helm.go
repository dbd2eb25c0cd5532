package main

import (
	"fmt"
	"slices"
	"strings"
)

// checkHelmFlags refuses flags that would install into another cluster or namespace than printTarget names.
func checkHelmFlags(flags []string) error {
	for _, flag := range flags {
		switch name, _, _ := strings.Cut(flag, "="); {
		case strings.HasPrefix(name, "--kube"):
			return fmt.Errorf("HELM_FLAGS: %s is not allowed: choose the cluster with KUBECONFIG or `kubectl config use-context`", name)
		case name == "--namespace" || strings.HasPrefix(name, "-n"):
			return fmt.Errorf("HELM_FLAGS: %s is not allowed: set KICK_NAMESPACE", name)
		}
	}
	return nil
}

// upgradeArguments keep the values of earlier runs. The image comes last, so that no earlier or passed value keeps old code running.
func (in installer) upgradeArguments(context, chart string, plan delivery, tag string) []string {
	image := "image.repository=" + plan.repository + ",image.tag=" + tag + ",image.digest="
	if plan.loader != nil {
		image += ",image.pullPolicy=IfNotPresent" // No registry has a loaded image.
	}
	return slices.Concat([]string{
		"upgrade", "--install", releaseName, chart, "--kube-context", context, "--namespace", in.namespace, "--create-namespace",
		"--reset-then-reuse-values", "--wait",
	}, in.helmFlags, []string{"--set-string", image})
}
