package process

import (
	"encoding/binary"
	"sync"

	"github.com/ebitengine/purego"
)

// pipeInfo is PROC_PIDFDPIPEINFO of XNU's bsd/sys/proc_info.h. The call fails for a descriptor that is no pipe.
const pipeInfo = 6

// The offsets of fields in its answer, a struct pipe_fdinfo.
const (
	openFlagsAt  = 0
	handleAt     = 160
	peerHandleAt = 168
)

const openForWriting = 2 // FWRITE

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

// pipesOf returns the pipes without a name that a process has open.
func pipesOf(pid int) (ends []pipeEnd) {
	call := descriptorInfo()
	if call == nil {
		return nil
	}
	info := make([]byte, 1024) // far more than it needs
	for fd := range maxDescriptors {
		if call(int32(pid), int32(fd), pipeInfo, &info[0], int32(len(info))) < peerHandleAt+8 {
			continue
		}
		bothEnds := binary.NativeEndian.Uint64(info[handleAt:]) ^ binary.NativeEndian.Uint64(info[peerHandleAt:])
		writes := binary.NativeEndian.Uint32(info[openFlagsAt:])&openForWriting != 0
		ends = append(ends, pipeEnd{fd: fd, id: pipeID(bothEnds), writes: writes})
	}
	return ends
}
