package umask

import "syscall"

// separateThread gives the calling thread its own umask, and reports whether it could; a container's seccomp filter may forbid that. The thread
// also keeps its own working directory for good, so the process must not call Chdir afterwards.
var separateThread = func() bool { return syscall.Unshare(syscall.CLONE_FS) == nil }
