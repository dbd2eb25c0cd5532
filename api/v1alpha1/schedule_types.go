package v1alpha1

// Schedule defines when restarts may run, as a list of maintenance windows and freezes.
type Schedule struct {
	// windows lists the periods in which restarts are allowed or denied. Set cron and duration for a recurring window, or from and until
	// for a one-time window.
	//
	// If you list any Allow window, restarts run only during Allow windows. Deny wins over Allow.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	Windows []Window `json:"windows,omitempty"`

	// expiry allows a restart outside the windows of this policy if the TLS certificate that the Pods are using expires within this time.
	// The key tls.crt must already hold a renewed certificate. It does not bypass the windows of other policies or of Argo CD. By default
	// KICK waits for the window, and only warns about the expiry.
	//
	// Example: 24h
	//
	// +optional
	Expiry *Duration `json:"expiry,omitempty"`
}

// WindowKind defines whether a window allows or denies restarts.
//
// +kubebuilder:validation:Enum=Allow;Deny
type WindowKind string

// The kinds of windows.
const (
	// WindowAllow allows restarts while the window is active.
	WindowAllow WindowKind = "Allow"
	// WindowDeny blocks restarts while the window is active.
	WindowDeny WindowKind = "Deny"
)

// Window is a period of time. Set cron and duration for a recurring window, such as a nightly maintenance window. Set from and until for a
// one-time window, such as a holiday freeze.
//
// +kubebuilder:validation:XValidation:rule="has(self.cron) ? has(self.duration) && !has(self.from) && !has(self.until) : has(self.until) ? !has(self.duration) : has(self.from)",message="write cron and duration for a window that recurs, or from and until for a window that happens once"
type Window struct {
	// kind is Allow for a window in which restarts may run, or Deny for a window in which they must wait.
	//
	// +required
	Kind WindowKind `json:"kind"`

	// cron is when a recurring window starts, as a standard cron expression with five fields. Restrict the day of month or the day of
	// week, but not both. Write days of the week as names or as 0 to 7, where both 0 and 7 are Sunday. Sun#2 is the second Sunday of the
	// month. You can also use @hourly, @daily, @weekly, @monthly and @yearly.
	//
	// Example: 0 2 * * 1-5
	//
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Cron string `json:"cron,omitempty"`

	// duration is how long the window lasts, in elapsed time. It is required with cron. In a one-time window, you can use it instead of
	// until.
	//
	// Example: 2h30m
	//
	// +optional
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^ *(0|([0-9]+([.][0-9]+)? *(ms?|(?i:[wdhs]|(week|day|hour|hr|minute|min|second|sec)s?)) *)+)$')",message="write numbers with the units w, d, h, m or s, such as 90s, 2h 30m or 1d"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^[^1-9]*0[^1-9]*$')",message="must be positive, such as 2h"
	Duration string `json:"duration,omitempty"`

	// from is when a one-time window starts: a date, which means 00:00 on that day, or a date and time such as "2026-12-20 18:00". If you
	// set only until, the window has already started.
	//
	// Example: "2026-12-20"
	//
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	From string `json:"from,omitempty"`

	// until is when a one-time window ends: a date, which includes that whole day, or a date and time such as "2027-01-04 08:00". If you
	// set from without until or duration, the window never ends.
	//
	// Example: "2027-01-04"
	//
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	Until string `json:"until,omitempty"`

	// timeZone is the IANA time zone for cron, from and until. It is case-insensitive. Defaults to UTC. If a daylight saving change skips
	// the start time, the window starts at the end of the skipped period. If a cron start time occurs twice, the window starts twice.
	//
	// Example: Europe/Berlin
	//
	// +optional
	// +kubebuilder:default=UTC
	// +kubebuilder:validation:MaxLength=64
	TimeZone string `json:"timeZone,omitempty"`
}
