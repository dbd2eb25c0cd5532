package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// NotificationSecretLabel with the value "true" lets KickNotifications of the same namespace use a Secret. Without the label, a
// user who may write notifications but not read Secrets could make KICK read any Secret.
const NotificationSecretLabel = "kick.dev/notification"

// NotificationRecordPrefix followed by the name of a KickNotification is an annotation of a KickRequest. The annotation records
// the messages that KICK has sent about the request.
const NotificationRecordPrefix = "notification.kick.dev/"

// NotificationTestAnnotation on a KickNotification asks for one test message each time its value changes.
const NotificationTestAnnotation = "kick.dev/test-message"

// The keys of a Secret that a KickNotification uses.
const (
	// NotificationURLKey holds the URL to send to.
	NotificationURLKey = "url"
	// NotificationHeadersKey holds HTTP headers to send along, one "Name: value" in each line.
	NotificationHeadersKey = "headers"
)

// NotificationEvent is an occasion for a message.
//
// +kubebuilder:validation:Enum=WaitingTooLong;Succeeded;Failed
type NotificationEvent string

// The events of a KickNotification.
const (
	// NotifyWaitingTooLong: a request has been open for spec.waitingThreshold, or the certificate of its Pods ends before the
	// schedule opens. KICK reports each once.
	NotifyWaitingTooLong NotificationEvent = "WaitingTooLong"
	// NotifySucceeded: a request ended in phase Succeeded.
	NotifySucceeded NotificationEvent = "Succeeded"
	// NotifyFailed: a request ended in phase Failed.
	NotifyFailed NotificationEvent = "Failed"
)

// NotificationFormat is the format of a message body.
//
// +kubebuilder:validation:Enum=JSON;CloudEvents;Slack
type NotificationFormat string

// The formats of a KickNotification.
const (
	// FormatJSON is an object with the fields that docs/notifications.md lists.
	FormatJSON NotificationFormat = "JSON"
	// FormatCloudEvents is a CloudEvent 1.0 in structured mode. Its data is the object of the format JSON.
	FormatCloudEvents NotificationFormat = "CloudEvents"
	// FormatSlack is an object with the single field text, for incoming webhooks of Slack and compatible tools.
	FormatSlack NotificationFormat = "Slack"
)

// KickNotificationSpec selects the events to report and names the receiver.
type KickNotificationSpec struct {
	// events lists the events to report, for all requests of the namespace.
	//
	// +required
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=3
	Events []NotificationEvent `json:"events"`

	// waitingThreshold is how long a request may be open before KICK reports WaitingTooLong. The minimum is 1m.
	//
	// Example: 30m
	//
	// +optional
	// +kubebuilder:default="1h"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^ *(?i:0+ *[a-z]*|0[.][0-9]+ *m[a-z]*|[0-5]?[0-9]([.][0-9]+)? *s[a-z]*|[0-9]{1,4} *ms) *$')",message="waitingThreshold must be at least 1m"
	WaitingThreshold *Duration `json:"waitingThreshold,omitempty"`

	// format of the messages: JSON, CloudEvents or Slack.
	//
	// +optional
	// +kubebuilder:default=JSON
	Format NotificationFormat `json:"format,omitempty"`

	// secretRef names a Secret in the same namespace. Its key url holds the address of the receiver. Its optional key headers holds
	// one "Name: value" per line. The Secret needs the label kick.dev/notification: "true", unless KICK's administrator permits it
	// otherwise. The administrator also has to permit the host.
	//
	// +required
	SecretRef NotificationSecret `json:"secretRef"`
}

// NotificationSecret names a Secret in the namespace of the notification.
type NotificationSecret struct {
	// name of the Secret.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
}

// KickNotificationStatus reports whether messages get through.
type KickNotificationStatus struct {
	// observedGeneration is the generation of the spec that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// conditions always holds Ready, Reconciling and Stalled. They show no content of the Secret.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// pause is set while the receiver has asked KICK to send nothing.
	//
	// +optional
	Pause *NotificationPause `json:"pause,omitempty"`

	// lastTest is the result of the latest test message.
	//
	// +optional
	LastTest *NotificationTest `json:"lastTest,omitempty"`
}

// NotificationTest is the result of a test message.
type NotificationTest struct {
	// id is the value of the annotation kick.dev/test-message that asked for the test.
	//
	// +required
	ID string `json:"id"`

	// time is when KICK made the test.
	//
	// +required
	Time metav1.Time `json:"time"`

	// delivered is true if the receiver took the message.
	//
	// +required
	Delivered bool `json:"delivered"`

	// failure says why the message was not delivered.
	//
	// +optional
	Failure string `json:"failure,omitempty"`
}

// NotificationPause is a pause that a receiver has asked for.
type NotificationPause struct {
	// until is when KICK sends the next message. It is absent if the receiver is gone. KICK then sends nothing until the notification
	// or the content of its Secret changes.
	//
	// +optional
	Until *metav1.Time `json:"until,omitempty"`

	// secretVersion is the resourceVersion of the Secret that named the receiver. After a restart of KICK the pause holds for
	// this version alone.
	//
	// +required
	SecretVersion string `json:"secretVersion"`
}

// KickNotification sends a message when a restart in its namespace waits too long, succeeds or fails. KICK sends each message at
// least once. A repeated message keeps its id.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=kn,categories=kick
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Format",type=string,JSONPath=`.spec.format`
// +kubebuilder:printcolumn:name="Events",type=string,JSONPath=`.spec.events`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="size(self.metadata.name) <= 63",message="metadata.name must have at most 63 characters"
type KickNotification struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// spec selects the events to report and names the receiver.
	//
	// +required
	Spec KickNotificationSpec `json:"spec"`

	// status is written by KICK alone.
	//
	// +optional
	Status KickNotificationStatus `json:"status,omitzero"`
}

// KickNotificationList is a list of KickNotifications.
//
// +kubebuilder:object:root=true
type KickNotificationList struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ListMeta `json:"metadata,omitzero"`

	Items []KickNotification `json:"items"`
}
