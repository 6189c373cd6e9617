package bell

import "runtime"

// GrowStack gives a new goroutine a stack of 16 KiB in one step. Go would double it three times and adjust every frame each time, which
// costs more than the work of a goroutine that lives for microseconds.
//
//go:noinline
func GrowStack() {
	var room [12 << 10]byte
	runtime.KeepAlive(&room)
}
