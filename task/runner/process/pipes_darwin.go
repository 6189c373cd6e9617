package process

import (
	"sync"

	"github.com/ebitengine/purego"
)

// pipeInfo is PROC_PIDFDPIPEINFO of XNU's bsd/sys/proc_info.h. The call fails for a descriptor that is no pipe.
const pipeInfo = 6

// descriptorInfo returns proc_pidfdinfo of libproc, which returns 0 after an error. It is nil if the system lacks it.
var descriptorInfo = sync.OnceValue(func() (call func(pid, fd, flavor int32, buffer *byte, size int32) int32) {
	system, err := purego.Dlopen("/usr/lib/libSystem.B.dylib", purego.RTLD_LAZY)
	if err != nil {
		return nil
	}
	address, err := purego.Dlsym(system, "proc_pidfdinfo")
	if err != nil {
		return nil
	}
	purego.RegisterFunc(&call, address)
	return call
})

// hasPipeAsInput reports whether the standard input of a process is a pipe without a name.
func hasPipeAsInput(pid int) bool {
	call := descriptorInfo()
	buffer := make([]byte, 1024) // struct pipe_fdinfo is far smaller
	return call != nil && call(int32(pid), 0, pipeInfo, &buffer[0], int32(len(buffer))) > 0
}

// readsNamedPipe always returns false on macOS.
func readsNamedPipe(int) bool { return false }

// isWritingItsEnd always returns false on macOS.
func isWritingItsEnd(int) bool { return false }
