package commands

import (
	"context"
	"net/http"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/node/machine/local"
	"lanjobs/node/members/joining"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/identity"
)

var errOnlyCopy = task.NewProblem(task.ErrConflict, "Schedules: nightly.", "")

// withOnlyCopy returns a machine whose running node refuses to leave.
func withOnlyCopy(t *testing.T) *fakeMachine {
	b := newFakeMachine(t)
	if err := identity.New("mini-1").Save(b.w.Host.Nodes.Config().DataDir); err != nil {
		t.Fatal(err)
	}
	b.api.Refuse = func(r *http.Request) error {
		if r.URL.Path == apitype.LeaveCluster.Path {
			return errOnlyCopy
		}
		return nil
	}
	return b
}

func TestLeaveNeedsForceForAnOnlyCopy(t *testing.T) {
	b := withOnlyCopy(t)
	b.expect(exit.Conflict, "leave", "--yes")
	b.wants("stderr", b.err.String(), "nightly")
	if n := b.api.count("POST", "/v1/leave"); n != 1 {
		t.Errorf("the node got %d requests to leave, want only the dry run", n)
	}
}

func TestJoinUsesNoTokenWhileItWouldDropAnOnlyCopy(t *testing.T) {
	for _, c := range []struct {
		name                    string
		flag                    string
		isStopped, isOwnCluster bool
		isRefused               bool
	}{
		{name: "running", flag: "--replace", isRefused: true},
		{name: "stopped", flag: "--replace", isStopped: true, isRefused: true},
		{name: "plain", flag: "--quiet", isRefused: true},
		{name: "forced", flag: "--force"},
		{name: "a repair", flag: "--replace", isOwnCluster: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := withOnlyCopy(t)
			b.up = !c.isStopped
			nodes := &b.w.Host.Nodes
			nodes.CheckStopped = func(context.Context, local.Config) error { return errOnlyCopy }
			nodes.IsOwnCluster = func(context.Context, local.Config, string, string) bool { return c.isOwnCluster }
			nodes.Join = func(context.Context, local.Config, string, string, bool, *joining.OldNode) (string, error) {
				return "", task.NewProblem(task.ErrNotFound, "the token was used", "")
			}
			want := exit.NotFound
			if c.isRefused {
				want = exit.Conflict
			}
			b.expect(want, "join", "nas", "--token", "LJ1-abc", c.flag)
		})
	}
}
