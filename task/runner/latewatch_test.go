//go:build unix

package runner

import (
	"context"
	"testing"
)

func TestALateRefusalLeavesNoFileBehind(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	x, _ := b.run(script("true"))
	b.r.mu.Lock()
	a := b.r.attempts[x]
	b.r.mu.Unlock()
	watchedBackend{attempt: a}.OutputRefused("n", context.Canceled)
	if file := a.record.paths(b.r.cfg).Watch(); exists(file) {
		t.Errorf("a request that failed after the end of its task has written %s", file)
	}
}
