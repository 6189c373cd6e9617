package command

import (
	"errors"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

var peekNamedPipe = windows.NewLazySystemDLL("kernel32.dll").NewProc("PeekNamedPipe")

// peekWait limits a look into a pipe. PeekNamedPipe blocks while another program waits in a read of the same pipe, which is empty then.
const peekWait = 250 * time.Millisecond

func lookInto(pipe *os.File) pipeState {
	found := make(chan pipeState, 1)
	handle := pipe.Fd()
	go func() {
		var waiting uint32
		ok, _, err := peekNamedPipe.Call(handle, 0, 0, 0, uintptr(unsafe.Pointer(&waiting)), 0)
		found <- pipeState{hasBytes: ok != 0 && waiting > 0, ended: ok == 0 && errors.Is(err, windows.ERROR_BROKEN_PIPE)}
	}()
	select {
	case state := <-found:
		return state
	case <-time.After(peekWait):
		return pipeState{}
	}
}
