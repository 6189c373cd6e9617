package wrongclock

import (
	"time"
	"unsafe"
)

// Shift moves the date of a result of time.Now. Time.Add would also move its monotonic reading, which setting a real clock does not.
func Shift(now time.Time, seconds int64) time.Time {
	want := now.Unix() + seconds
	*(*int64)(unsafe.Pointer(&now)) += seconds << 30 // the seconds of a time.Time with a monotonic reading are above 30 bits of nanoseconds
	if now.Unix() != want {
		panic("the layout of time.Time has changed")
	}
	return now
}
