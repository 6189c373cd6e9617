package host

import (
	"context"

	"golang.org/x/sys/windows"
)

var getSystemMetrics = windows.NewLazySystemDLL("user32.dll").NewProc("GetSystemMetrics")

// smShuttingDown is SM_SHUTTINGDOWN of winuser.h.
const smShuttingDown = 0x2000

// ShutsDown reports whether the session of this process is ending, because its user signs out or Windows shuts down. A service is told before
// that, and passes it on as ErrShutdown.
func ShutsDown(context.Context) bool {
	if getSystemMetrics.Find() != nil {
		return false
	}
	ending, _, _ := getSystemMetrics.Call(smShuttingDown)
	return int32(ending) != 0
}
