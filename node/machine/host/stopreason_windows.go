package host

import (
	"context"

	"golang.org/x/sys/windows"
)

var getSystemMetrics = windows.NewLazySystemDLL("user32.dll").NewProc("GetSystemMetrics")

// smShuttingDown is SM_SHUTTINGDOWN of winuser.h.
const smShuttingDown = 0x2000

// AskStopReason returns StaysOff if the session of this process is ending, because its user signs out or Windows shuts down. A service is told
// before that, and passes it on as ErrShutdown.
func AskStopReason(context.Context, bool) StopReason {
	if getSystemMetrics.Find() != nil {
		return Unknown
	}
	if ending, _, _ := getSystemMetrics.Call(smShuttingDown); int32(ending) != 0 {
		return StaysOff
	}
	return Unknown
}

// InService reports whether this process belongs to a systemd service, which it never does on Windows.
func InService() bool { return false }
