package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// NotificationSecretLabel (Label): with the value `"true"`, lets the [KickNotifications](notifications.md) of the same namespace use the
// Secret. Without this rule, a user who may write notifications but not read Secrets could make KICK read any Secret.
// On: Secret.
// Set by: You.
const NotificationSecretLabel = "kick.dev/notification"

// NotificationRecordPrefix (Annotation): records the messages that the KickNotification NAME has sent about the request.
// On: KickRequest.
// Set by: KICK.
const NotificationRecordPrefix = "notification.kick.dev/"

// NotificationTestAnnotation (Annotation): sends one test message each time the value changes.
// On: KickNotification.
// Set by: You, with `kubectl kick test-notification`.
const NotificationTestAnnotation = "kick.dev/test-message"

// The keys of a Secret that a KickNotification uses.
const (
	// NotificationURLKey holds the URL to send to.
	NotificationURLKey = "url"
	// NotificationHeadersKey holds HTTP headers to send along, one "Name: value" in each line.
	NotificationHeadersKey = "headers"
)

// NotificationEvent is an event that KICK can send a notification about.
//
// +kubebuilder:validation:Enum=WaitingTooLong;Succeeded;Failed
type NotificationEvent string

// The events of a KickNotification.
const (
	// NotifyWaitingTooLong is sent when a KickRequest has been open for spec.waitingThreshold, or when the Pods' certificate expires before
	// the next window opens. KICK reports each case once.
	NotifyWaitingTooLong NotificationEvent = "WaitingTooLong"
	// NotifySucceeded is sent when a KickRequest reaches the phase Succeeded.
	NotifySucceeded NotificationEvent = "Succeeded"
	// NotifyFailed is sent when a KickRequest reaches the phase Failed.
	NotifyFailed NotificationEvent = "Failed"
)

// NotificationFormat is the format of a message body.
//
// +kubebuilder:validation:Enum=JSON;CloudEvents;Slack;Teams
type NotificationFormat string

// The formats of a KickNotification.
const (
	// FormatJSON is a JSON object that describes the event and the restart.
	FormatJSON NotificationFormat = "JSON"
	// FormatCloudEvents is a CloudEvent 1.0 in structured mode. Its data is the same object as in the JSON format.
	FormatCloudEvents NotificationFormat = "CloudEvents"
	// FormatSlack is a JSON object with the single field "text", for incoming webhooks of Slack and compatible tools.
	FormatSlack NotificationFormat = "Slack"
	// FormatTeams is a message with an Adaptive Card, for the webhook workflows of Microsoft Teams.
	FormatTeams NotificationFormat = "Teams"
)

// KickNotificationSpec defines which events to report and where to send them.
type KickNotificationSpec struct {
	// events lists the events to report, for all KickRequests in the namespace. Succeeded and Failed report the result of a restart.
	// WaitingTooLong reports a request that has been open for waitingThreshold, or whose Pods use a certificate that expires before the
	// next window opens.
	//
	// +required
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=3
	Events []NotificationEvent `json:"events"`

	// waitingThreshold is how long a KickRequest may be open before KICK reports WaitingTooLong. It must be at least 1m. Defaults to 1h.
	//
	// Example: 30m
	//
	// +optional
	// +kubebuilder:default="1h"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^ *(?i:0+ *[a-z]*|0[.][0-9]+ *m[a-z]*|[0-5]?[0-9]([.][0-9]+)? *s[a-z]*|[0-9]{1,4} *ms) *$')",message="waitingThreshold must be at least 1m"
	WaitingThreshold *Duration `json:"waitingThreshold,omitempty"`

	// format is the format of the message body. CloudEvents uses version 1.0 in structured mode. Slack also works with compatible tools.
	// Teams is an Adaptive Card for a workflow of Microsoft Teams. Defaults to JSON.
	//
	// +optional
	// +kubebuilder:default=JSON
	Format NotificationFormat `json:"format,omitempty"`

	// secretRef refers to a Secret in the same namespace that holds the receiver's address in the key "url". The optional key "headers"
	// holds HTTP headers, one "Name: value" per line.
	//
	// The Secret must have the label kick.dev/notification: "true", unless your KICK administrator has allowed the Secret in another way.
	// The host of the URL must be allowed by the Helm chart value notifications.allowedHosts.
	//
	// +required
	SecretRef NotificationSecret `json:"secretRef"`
}

// NotificationSecret refers to a Secret in the namespace of the KickNotification.
type NotificationSecret struct {
	// name is the name of the Secret.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
}

// KickNotificationStatus reports whether messages are being delivered.
type KickNotificationStatus struct {
	// observedGeneration is the generation of the spec that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// conditions always contains Ready, Reconciling and Stalled. The conditions never show the content of the Secret.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// pause is set while KICK is not sending messages because the receiver asked it to stop.
	//
	// +optional
	Pause *NotificationPause `json:"pause,omitempty"`

	// lastTest is the result of the latest test message. You can send one with "kubectl kick test-notification".
	//
	// +optional
	LastTest *NotificationTest `json:"lastTest,omitempty"`
}

// NotificationTest is the result of a test message.
type NotificationTest struct {
	// id is the value of the annotation kick.dev/test-message that requested the test.
	//
	// +required
	ID string `json:"id"`

	// time is when KICK ran the test.
	//
	// +required
	Time metav1.Time `json:"time"`

	// delivered is true if the receiver accepted the message.
	//
	// +required
	Delivered bool `json:"delivered"`

	// failure explains why the message was not delivered.
	//
	// +optional
	Failure string `json:"failure,omitempty"`
}

// NotificationPause describes a pause in delivery that the receiver requested.
type NotificationPause struct {
	// until is when KICK resumes sending. It is absent if the receiver reported that it no longer exists. KICK then sends nothing until you
	// change the KickNotification or the content of its Secret.
	//
	// +optional
	Until *metav1.Time `json:"until,omitempty"`

	// secretVersion is the resourceVersion of the Secret that held the receiver's URL. After KICK itself restarts, the pause continues only
	// if the Secret still has this version.
	//
	// +required
	SecretVersion string `json:"secretVersion"`
}

// KickNotification sends a message to a webhook URL, such as a Slack channel's, when a restart in its namespace waits too long, succeeds
// or fails. KICK retries a failed delivery, and in rare cases, such as a crash, repeats or loses a message. A repeated message has the same
// id, so that the receiver can drop duplicates.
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

	// spec defines which events to report and where to send them.
	//
	// +required
	Spec KickNotificationSpec `json:"spec"`

	// status reports whether messages are being delivered. Only KICK writes it.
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
