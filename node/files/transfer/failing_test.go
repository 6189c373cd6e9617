package transfer

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// failAfter is how long a machine takes to fail a copy after refuseCopies.
const failAfter = 20 * time.Second

// refuseCopies lets a machine answer all calls, but fail each copy slowly.
func (l *lan) refuseCopies(id task.NodeID) (mend func()) {
	m := l.machines[id]
	l.net.Serve(id, transport.HandlerFunc(func(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
		if method != transport.MethodKeep {
			return m.ServeCall(ctx, from, method, body)
		}
		m.cluster.pause(ctx, failAfter)
		return nil, errors.New("the download has stalled")
	}))
	return func() { l.net.Serve(id, m) }
}

// copyNew makes machine a copy a new file, as a task does with its result. It returns the machine that has taken the copy.
func (l *lan) copyNew() (keeper task.NodeID, problem string, took time.Duration) {
	file := l.store("result", strings.Repeat("x", 1+len(l.inputs.Inputs)), "a")
	began := time.Now()
	keeper, problem, err := l.machines["a"].copier.copy(l.t.Context(), "", []task.File{file})
	check(l.t, err)
	return keeper, problem, time.Since(began)
}

func TestNobodyWaitsTwiceForAFailingKeeper(t *testing.T) {
	for machines, wantKeeper := range map[string]task.NodeID{"abc": "c", "ab": ""} {
		onLAN(t, machines, func(t *testing.T, l *lan) {
			go l.machines["a"].Run(t.Context())
			mend := l.refuseCopies("b")
			if _, _, took := l.copyNew(); took < failAfter {
				t.Fatalf("%s: the first copy took %s, want at least %s", machines, took, failAfter)
			}
			for minute := range 5 {
				keeper, problem, took := l.copyNew()
				isExplained := keeper != "" || strings.Contains(problem, "stalled")
				if keeper != wantKeeper || took >= time.Second || !isExplained {
					t.Errorf("%s, minute %d: got the keeper %q after %s (%s), want %q at once", machines, minute, keeper, took, problem, wantKeeper)
				}
				time.Sleep(time.Minute)
			}
			mend()
			time.Sleep(2 * time.Minute)
			if keeper, _, _ := l.copyNew(); keeper != "b" {
				t.Errorf("%s: after the repair of b, got the keeper %q, want b", machines, keeper)
			}
		})
	}
}

func TestTravellerTakesCopiesAgainAfterItsLinkHasFailed(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		l.traveller = "b"
		go l.machines["a"].Run(t.Context())
		mend := l.refuseCopies("b")
		_, err := l.save()
		check(t, err)
		time.Sleep(5 * time.Minute)
		mend()
		time.Sleep(3 * time.Minute)
		if got, want := l.copies(), []task.NodeID{"a", "b"}; !slices.Equal(got, want) {
			t.Errorf("got copies on %v, want %v", got, want)
		}
	})
}
