package doctor

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const withoutRotation = "running Pods keep their old files, and KICK cannot see changes in the external secret store"

// checkRotation checks the flags of the Secrets Store CSI driver, whose rotation is off by default.
func checkRotation(ctx context.Context, c *checker) {
	var list appsv1.DaemonSetList
	if c.reportError(c.Client.List(ctx, &list), "the DaemonSet of the Secrets Store CSI driver") {
		return
	}
	drivers := 0
	for i := range list.Items {
		set := &list.Items[i]
		if at := slices.IndexFunc(set.Spec.Template.Spec.Containers, isDriver); at >= 0 {
			drivers++
			if drivers <= maxReportedWorkloads {
				checkDriver(ctx, c, set.Namespace+"/"+set.Name, &set.Spec.Template.Spec.Containers[at])
			}
		}
	}
	if drivers == 0 {
		c.report(Skipped, "make sure that the driver runs with --enable-secret-rotation",
			"cannot check secret rotation in the Secrets Store CSI driver: the driver's DaemonSet was not found")
	}
}

func isDriver(container corev1.Container) bool {
	_, configurable := flagOf(&container, "enable-secret-rotation")
	return configurable || container.Name == "secrets-store" || strings.Contains(container.Image, "secrets-store/driver")
}

func checkDriver(ctx context.Context, c *checker, name string, container *corev1.Container) {
	subject := "secret rotation in the Secrets Store CSI driver (DaemonSet " + name + ")"
	value, set := flagOf(container, "enable-secret-rotation")
	switch on, err := strconv.ParseBool(cmp.Or(value, strconv.FormatBool(set))); {
	case err != nil:
		c.report(Skipped, "make sure that the value is true", "cannot check %s: --enable-secret-rotation is %q", subject, value)
		return
	case !on:
		c.report(Warning, "set enableSecretRotation=true in the driver's chart, or add its flag --enable-secret-rotation",
			"%s is off: %s", subject, withoutRotation)
		return
	}
	image, _, _ := strings.Cut(container.Image, "@")
	tag, err := version.ParseGeneric(image[strings.LastIndex(image, ":")+1:])
	if err == nil && tag.AtLeast(version.MajorMinor(1, 6)) { // From this version on, the kubelet drives the rotation.
		var driver storagev1.CSIDriver
		driverName, _ := flagOf(container, "drivername")
		driver.Name = cmp.Or(driverName, "secrets-store.csi.k8s.io")
		if c.reportError(client.IgnoreNotFound(c.Client.Get(ctx, client.ObjectKeyFromObject(&driver), &driver)), subject) {
			return
		}
		if !ptr.Deref(driver.Spec.RequiresRepublish, false) {
			c.report(Warning, "set spec.requiresRepublish: true in the CSIDriver "+driver.Name,
				"%s is off, because the kubelet does not republish its volumes: %s", subject, withoutRotation)
			return
		}
	}
	c.ok("%s is on", subject)
}

// flagOf returns the last value of a flag that is written with an equals sign or alone.
func flagOf(container *corev1.Container, name string) (value string, set bool) {
	for _, argument := range slices.Concat(container.Command, container.Args) {
		if flag, given, _ := strings.Cut(argument, "="); flag == "--"+name || flag == "-"+name {
			value = given
			set = true
		}
	}
	return value, set
}
