//go:build unix

package disk

import "syscall"

// errQuota means that the user's disk quota is exceeded.
const errQuota = syscall.EDQUOT
