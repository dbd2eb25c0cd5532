package v1alpha1

// Schedule is a set of time windows.
type Schedule struct {
	// windows permit or forbid restarts while they are active. As soon as one Allow window is listed, restarts may run
	// only while an Allow window is active; with Deny windows alone they may run at any other time. A Deny window
	// always wins.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	Windows []Window `json:"windows,omitempty"`

	// expiry lets a restart pass the closed windows of this policy so long before the certificate ends that the Pods run on. It applies
	// if the key tls.crt of a source holds a certificate that ends later. By default KICK only warns.
	//
	// Example: 24h
	//
	// +optional
	Expiry *Duration `json:"expiry,omitempty"`
}

// WindowKind says what a window does while it is active.
//
// +kubebuilder:validation:Enum=Allow;Deny
type WindowKind string

// The kinds of windows.
const (
	// WindowAllow permits restarts.
	WindowAllow WindowKind = "Allow"
	// WindowDeny forbids restarts.
	WindowDeny WindowKind = "Deny"
)

// Window is a span of time. With cron and duration it recurs. With from and until it happens once, as a freeze does.
//
// +kubebuilder:validation:XValidation:rule="has(self.cron) ? has(self.duration) && !has(self.from) && !has(self.until) : has(self.until) ? !has(self.duration) : has(self.from)",message="write cron and duration for a window that recurs, or from and until for a window that happens once"
type Window struct {
	// kind says whether the window permits restarts (Allow) or forbids them (Deny).
	//
	// +required
	Kind WindowKind `json:"kind"`

	// cron says when the window begins, in the five fields of cron: minute, hour, day of month, month, day of week. If
	// both days are restricted, either may match. Days of the week are names, or 0 to 7, where both 0 and 7 are Sunday. @hourly,
	// @daily, @weekly, @monthly and @yearly work too.
	//
	// Example: 0 2 * * 1-5
	//
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Cron string `json:"cron,omitempty"`

	// duration is how long the window lasts, in elapsed time, with the units w, d, h, m and s. A day is 24 hours. It is required with
	// cron, and may take the place of until.
	//
	// Example: 2h30m
	//
	// +optional
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?)) *)+)$')",message="write numbers with the units w, d, h, m or s, such as 90s, 2h 30m or 1d"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^[^1-9]*0[^1-9]*$')",message="must be positive, such as 2h"
	Duration string `json:"duration,omitempty"`

	// from is the first day of a window that happens once, or its start with a time of day, such as "2026-12-20 18:00". A window with
	// until alone has begun already.
	//
	// Example: "2026-12-20"
	//
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	From string `json:"from,omitempty"`

	// until is the last day of a window that happens once. That whole day is included. With a time of day, such as "2027-01-04 08:00",
	// the window ends at that time. A window with from alone does not end.
	//
	// Example: "2027-01-04"
	//
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	Until string `json:"until,omitempty"`

	// timeZone is the IANA time zone of cron, from and until, in any letter case. The default is UTC, whatever zone KICK runs in. If
	// the clocks skip a start, the window begins at the end of the gap. If the clocks repeat a start of cron, the window begins twice.
	//
	// Example: Europe/Berlin
	//
	// +optional
	// +kubebuilder:default=UTC
	// +kubebuilder:validation:MaxLength=64
	TimeZone string `json:"timeZone,omitempty"`
}
