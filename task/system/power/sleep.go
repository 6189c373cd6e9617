package power

import "time"

// Sleeper is notified when this machine goes to sleep and wakes up.
type Sleeper interface {
	// Sleeps is called before the machine sleeps. The system waits for the call to return, but only for about the given time.
	Sleeps(budget time.Duration)
	// Woke is called when the machine is awake again, or when the sleep was canceled.
	Woke()
	// ShutsDown is called with true before the machine is switched off or rebooted, and with false if that was canceled. The system waits a
	// few seconds for the call to return. Only Linux announces this here.
	ShutsDown(begins bool)
	// Watching is called with nil when sleep notifications start to work, or with the reason why they do not work.
	Watching(err error)
}

// retryNotices is the delay before subscribing to the system's sleep notifications again after a failure.
const retryNotices = time.Minute
