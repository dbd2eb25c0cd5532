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
	"github.com/kick-dev/kick/internal/core/notify"
)

// address identifies the configuration of a notification. A new address resets the backoff.
type address struct {
	generation int64
	// endpoint is the digest of the URL and the headers, and url is the digest of the URL alone.
	endpoint, url [sha256.Size]byte
}

// endpoint reads the destination from the Secret. It reads only if a message is due, or if the Secret or the notification
// has changed. It returns the zero endpoint if it skips the read or the Secret is unusable.
func (d *delivery) endpoint(ctx context.Context) (notify.Endpoint, error) {
	name := types.NamespacedName{Namespace: d.notification.Namespace, Name: d.notification.Spec.SecretRef.Name}
	key := source.Key{Namespace: name.Namespace, Kind: v1alpha1.Secret, Name: name.Name}
	metadata, err := d.Sources.Metadata(ctx, key)
	if err != nil {
		return notify.Endpoint{}, err
	}
	if configErr := d.checkSecret(name, metadata, d.Sources.Forbidden(key)); configErr != nil {
		d.state.configError = configErr
		d.state.lastRead = secretRead{}
		return notify.Endpoint{}, nil
	}
	current := secretRead{generation: d.notification.Generation, version: metadata.ResourceVersion}
	if current == d.state.lastRead && !d.due() && !d.testPending() {
		return notify.Endpoint{}, nil
	}
	secret := &corev1.Secret{}
	if err := d.Client.Get(ctx, name, secret); err != nil {
		return notify.Endpoint{}, fmt.Errorf("read the Secret of notification %s: %w", client.ObjectKeyFromObject(d.notification), err)
	}
	endpoint, err := notify.ParseEndpoint(secret.Data)
	d.state.lastRead = current
	d.state.configError = d.checkEndpoint(name, endpoint, err)
	if d.state.configError != nil {
		return notify.Endpoint{}, nil
	}
	d.setAddress(address{current.generation, endpoint.Digest(), notify.Endpoint{URL: endpoint.URL}.Digest()}, current.version)
	return endpoint, nil
}

// checkSecret returns a stalled result if the Secret is missing or notifications may not use it.
func (d *delivery) checkSecret(name types.NamespacedName, metadata *metav1.PartialObjectMetadata, forbidden bool) *statusResult {
	switch {
	case forbidden:
		return stalledResult(v1alpha1.ReasonSecretNotPermitted, "KICK has no permission to read the Secret %s, so it sends nothing; "+
			"set the chart value followSecrets to true, or use KICK's events and alerts instead", name.Name)
	case metadata == nil:
		return stalledResult(v1alpha1.ReasonSecretMissing, "the Secret %s does not exist; create it with the label %s: \"true\"",
			name.Name, v1alpha1.NotificationSecretLabel)
	case metadata.Labels[v1alpha1.NotificationSecretLabel] != "true" && !d.Options.Secrets[name]:
		return stalledResult(v1alpha1.ReasonSecretNotPermitted, "the Secret %s has no label %s: \"true\", which notifications need; add it",
			name.Name, v1alpha1.NotificationSecretLabel)
	default:
		return nil
	}
}

// checkEndpoint returns a stalled result if the endpoint did not parse or its host is not allowed.
func (d *delivery) checkEndpoint(name types.NamespacedName, endpoint notify.Endpoint, err error) *statusResult {
	switch {
	case err != nil:
		return stalledResult(v1alpha1.ReasonSecretInvalid, "the Secret %s cannot be used: %w", name.Name, err)
	case !d.Options.Hosts.Allows(endpoint.URL):
		return stalledResult(v1alpha1.ReasonHostNotPermitted,
			"KICK is not allowed to send messages to the host of the URL in the Secret %s; ask your administrator to add the host to the "+
				"chart value notifications.allowedHosts (--notification-hosts)", name.Name)
	default:
		return nil
	}
}

func stalledResult(reason, format string, arguments ...any) *statusResult {
	return &statusResult{reason: reason, message: fmt.Errorf(format, arguments...).Error(), stalled: true}
}

// setAddress switches to the address in a version of the Secret. A new leader also restores the receiver's pause from the status.
func (d *delivery) setAddress(to address, secretVersion string) {
	before := d.state.address
	if to == before {
		return // The URL and the headers are unchanged.
	}
	d.state.address = to
	d.state.secretVersion = secretVersion
	d.state.receiver = d.receivers.of(to.endpoint)
	d.state.rejections = notify.Rejections{}
	d.state.failure = ""
	status := d.notification.Status
	changed := before != address{} || status.ObservedGeneration != d.notification.Generation
	if before == (address{}) && status.Pause != nil && status.Pause.SecretVersion == secretVersion {
		d.state.receiver.restorePause(status.Pause)
	}
	if before == (address{}) && status.ObservedGeneration != 0 {
		d.assumeRecentPost()
	}
	if changed {
		d.state.receiver.resetBackoff(d.now)
	}
}

// result derives the status from the latest delivery attempts.
func (d *delivery) result() statusResult {
	receiver := d.state.receiver.current()
	failure := d.state.failure
	if len(d.unsent) > 0 && receiver.Failure != "" {
		failure = receiver.Failure // The failure may come from another notification, but these messages wait too.
	}
	switch {
	case d.state.configError != nil:
		return *d.state.configError
	case receiver.Gone:
		return statusResult{
			reason: v1alpha1.ReasonReceiverGone, stalled: true, pause: &v1alpha1.NotificationPause{SecretVersion: d.state.secretVersion},
			message: fmt.Sprintf("%s, which means that it no longer exists; KICK sends nothing until you change this KickNotification, "+
				"or the URL or headers in the Secret %s",
				receiver.Failure, d.notification.Spec.SecretRef.Name),
		}
	case failure == "":
		return readyResult
	}
	consequence := "; KICK keeps the messages and retries"
	if len(d.unsent) == 0 {
		consequence = "; KICK dropped the message"
	}
	result := statusResult{reason: v1alpha1.ReasonDeliveryFailing, message: failure + consequence, failing: true}
	if d.now.Before(receiver.PausedUntil) {
		result.pause = &v1alpha1.NotificationPause{Until: &metav1.Time{Time: receiver.PausedUntil}, SecretVersion: d.state.secretVersion}
	}
	return result
}
