package guard

import (
	"time"
	"unsafe"

	"golang.org/x/sys/windows"

	"lanjobs/task/system/async"
)

var peekNamedPipe = windows.NewLazySystemDLL("kernel32.dll").NewProc("PeekNamedPipe")

// Read implements io.Reader. It polls, because PeekNamedPipe blocks while a read of the same pipe waits.
func (p *countedPipe) Read(buf []byte) (int, error) {
	wait := async.Backoff{First: 100 * time.Microsecond, Limit: 20 * time.Millisecond}
	for n, err := p.unread(); n == 0 && err == nil; n, err = p.unread() {
		<-p.clock.After(wait.Next())
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	n, err := p.file.Read(buf)
	p.read.Add(buf[:n])
	return n, err
}

func pipeBytes(handle uintptr) (int, error) {
	var n uint32
	if ok, _, err := peekNamedPipe.Call(handle, 0, 0, 0, uintptr(unsafe.Pointer(&n)), 0); ok == 0 {
		return 0, err
	}
	return int(n), nil
}
