package host

import (
	"context"

	"golang.org/x/sys/windows"
)

// WatchProcess returns a function that reports whether a process has ended, or nil if that cannot be seen. The function works until ctx
// ends.
func WatchProcess(ctx context.Context, _ string, pid int) (hasEnded func() bool) {
	handle, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return nil
	}
	context.AfterFunc(ctx, func() { _ = windows.CloseHandle(handle) })
	return func() bool {
		event, err := windows.WaitForSingleObject(handle, 0)
		return err == nil && event == windows.WAIT_OBJECT_0
	}
}
