package notifications

import (
	"context"
	"crypto/sha256"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/notify"
)

// address is what the attempts of a notification depend on. With another one there is no reason to wait for what failed before.
type address struct {
	generation int64
	endpoint   [sha256.Size]byte
}

// endpoint reads where to send to. It returns the zero endpoint where there is nothing to be sent now, or nowhere to send it to. The
// Secret is read only if a message is due, or if it or the notification has changed.
func (t *telling) endpoint(ctx context.Context) (notify.Endpoint, error) {
	name := types.NamespacedName{Namespace: t.notification.Namespace, Name: t.notification.Spec.SecretRef.Name}
	metadata, err := t.Sources.Metadata(ctx, source.Key{
		Namespace: name.Namespace, Source: deps.Source{Kind: v1alpha1.Secret, Name: name.Name},
	})
	if err != nil {
		return notify.Endpoint{}, err
	}
	if fault := t.unfit(name, metadata); fault != nil {
		t.state.fault, t.state.readAt = fault, secretAt{}
		return notify.Endpoint{}, nil
	}
	present := secretAt{generation: t.notification.Generation, version: metadata.ResourceVersion}
	if present == t.state.readAt && !t.due() {
		return notify.Endpoint{}, nil
	}
	secret := &corev1.Secret{}
	if err := t.Client.Get(ctx, name, secret); err != nil {
		return notify.Endpoint{}, fmt.Errorf("read the Secret of notification %s: %w", client.ObjectKeyFromObject(t.notification), err)
	}
	endpoint, err := notify.Parse(secret.Data)
	t.state.readAt, t.state.fault = present, t.misdirected(name, endpoint, err)
	if t.state.fault != nil {
		return notify.Endpoint{}, nil
	}
	t.turnTo(address{present.generation, endpoint.Digest()}, present.version)
	return endpoint, nil
}

// unfit says why a Secret may not be read.
func (t *telling) unfit(name types.NamespacedName, metadata *metav1.PartialObjectMetadata) *verdict {
	switch {
	case metadata == nil:
		return unusable(v1alpha1.ReasonSecretMissing, "the Secret %s does not exist; create it with the label %s: \"true\"",
			name.Name, v1alpha1.NotificationSecretLabel)
	case metadata.Labels[v1alpha1.NotificationSecretLabel] != "true" && !t.Permitted.Secrets[name]:
		return unusable(v1alpha1.ReasonSecretNotPermitted, "the Secret %s has no label %s: \"true\", which notifications need; add it",
			name.Name, v1alpha1.NotificationSecretLabel)
	default:
		return nil
	}
}

// misdirected says why nothing can be sent to an endpoint, or to one that could not be parsed.
func (t *telling) misdirected(name types.NamespacedName, endpoint notify.Endpoint, err error) *verdict {
	switch {
	case err != nil:
		return unusable(v1alpha1.ReasonSecretInvalid, "the Secret %s cannot be used: %w", name.Name, err)
	case !t.Permitted.Hosts.Permit(endpoint.URL):
		return unusable(v1alpha1.ReasonHostNotPermitted,
			"whoever runs KICK permits no messages to the host of the URL in the Secret %s; "+
				"have it added to notifications.allowedHosts of the chart (--notification-hosts)", name.Name)
	default:
		return nil
	}
}

func unusable(reason, format string, arguments ...any) *verdict {
	return &verdict{reason: reason, message: fmt.Errorf(format, arguments...).Error(), stalled: true}
}

// turnTo notes where messages go from now on, as a version of the Secret says. A manager that takes over finds on record what the
// receiver has asked its predecessor for.
func (t *telling) turnTo(to address, secretVersion string) {
	before := t.state.address
	if to == before {
		return // The Secret has other metadata.
	}
	t.state.address, t.state.namedBy = to, secretVersion
	t.state.receiver = t.receivers.of(to.endpoint)
	t.state.refusals, t.state.failure = notify.Refusals{}, ""
	status := t.notification.Status
	changed := before != address{} || status.ObservedGeneration != t.notification.Generation
	if before == (address{}) && status.Pause != nil && status.Pause.SecretVersion == secretVersion {
		t.state.receiver.resume(status.Pause)
	}
	if changed {
		t.state.receiver.tryAgain(t.now)
	}
}

// verdict is what the last attempts have shown.
func (t *telling) verdict() verdict {
	receiver, failure := t.state.receiver.shown(), t.state.failure
	if len(t.untold) > 0 && receiver.Failure != "" {
		failure = receiver.Failure // Perhaps about a message of another notification, but these wait, too.
	}
	switch {
	case t.state.fault != nil:
		return *t.state.fault
	case receiver.Gone:
		return verdict{
			reason: v1alpha1.ReasonReceiverGone, stalled: true, pause: &v1alpha1.NotificationPause{SecretVersion: t.state.namedBy},
			message: fmt.Sprintf("%s: it is gone, and is sent nothing until this notification or what the Secret %s says changes",
				receiver.Failure, t.notification.Spec.SecretRef.Name),
		}
	case failure == "":
		return inForce
	}
	then := "; messages are kept and sent again"
	if len(t.untold) == 0 {
		then = "; the message was given up"
	}
	v := verdict{reason: v1alpha1.ReasonDeliveryFailing, message: failure + then, failing: true}
	if t.now.Before(receiver.Until) {
		v.pause = &v1alpha1.NotificationPause{Until: &metav1.Time{Time: receiver.Until}, SecretVersion: t.state.namedBy}
	}
	return v
}
