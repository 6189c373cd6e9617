//go:build unix

package transfer

import (
	"cmp"
	"syscall"
	"testing"
)

// The limit is that of the whole process, so this test cannot be parallel.
func TestGroupsFollowALowLimitOnOpenFiles(t *testing.T) {
	h := newHome(t)
	list := h.smallResults(300, "%d.out")
	h.sendTogether(list, func(name string) string { return name })
	var usual syscall.Rlimit
	h.must(syscall.Getrlimit(syscall.RLIMIT_NOFILE, &usual))
	h.must(syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 96, Max: usual.Max}))
	errs := h.get(list)
	h.must(syscall.Setrlimit(syscall.RLIMIT_NOFILE, &usual))
	h.must(cmp.Or(errs...))
	h.wantDelivered(list)
}
