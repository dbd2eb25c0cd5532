package main

import (
	"flag"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/controllers/notifications"
	"github.com/kick-dev/kick/internal/core/notify"
)

// notificationOptions holds the hosts and Secrets that KickNotifications may use.
type notificationOptions struct {
	hosts   notify.Hosts
	secrets map[types.NamespacedName]bool
}

func (o *notificationOptions) bind(flags *flag.FlagSet) {
	flags.Func("notification-hosts",
		"Hosts that KickNotifications may send to, separated by commas, such as hooks.example.com, *.example.com or "+
			"https://hooks.example.com:8443; without any, no message is sent. May be given several times.",
		func(text string) error {
			hosts, err := notify.ParseHosts(listOf(text))
			o.hosts = append(o.hosts, hosts...)
			return err
		})
	flags.Func("notification-secrets",
		"Secrets, as namespace/name and separated by commas, that KickNotifications may use even if they lack the label. "+
			"May be given several times.",
		func(text string) error {
			for _, item := range listOf(text) {
				namespace, name, found := strings.Cut(item, "/")
				if !found || namespace == "" || name == "" || strings.Contains(name, "/") {
					return fmt.Errorf("%q is not of the form namespace/name", item)
				}
				if o.secrets == nil {
					o.secrets = map[types.NamespacedName]bool{}
				}
				o.secrets[types.NamespacedName{Namespace: namespace, Name: name}] = true
			}
			return nil
		})
}

// permitted returns these permissions for the controllers.
func (o notificationOptions) permitted() notifications.Options {
	return notifications.Options{Hosts: o.hosts, Secrets: o.secrets, UserAgent: "kick/" + version}
}
