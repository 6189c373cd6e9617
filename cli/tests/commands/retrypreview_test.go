package commands

import (
	"net/http"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

const repeatsAlign = "Stage align repeats 3 finished tasks"

// repeatingMachine has the job v, whose retry has a preview.
func repeatingMachine(t *testing.T, preview apitype.RetryPreview) *fakeMachine {
	b := newFakeMachine(t)
	b.api.add(task.Spec{Name: "v", Stages: []task.StageSpec{{Name: "trim", Shards: 4}, {Name: "align", Shards: 3}}})
	b.api.Reply(apitype.PreviewRetry, func(*http.Request) apitype.RetryPreview { return preview })
	return b
}

// retryBody returns the body of the retry that the command has sent, or "".
func (b *fakeMachine) retryBody() string {
	for _, r := range b.api.Requests {
		if strings.HasSuffix(r.Path, "/retry") {
			return r.Body
		}
	}
	return ""
}

func TestRetryAsksAtATerminalBeforeItRepeatsWork(t *testing.T) {
	for _, c := range []struct {
		line, answer string // without an answer there is no terminal
		asks         bool
		code         int
	}{
		{"retry v", "y\n", true, exit.Done},
		{"retry v", "\n", true, exit.Bad},
		{"retry v --yes", "n\n", false, exit.Done},
		{"retry v", "", false, exit.Done},
		{"retry v --all", "n\n", true, exit.Bad},
		{"retry v --all", "", false, exit.BadUsage},
		{"retry v --all --yes", "", false, exit.Done},
	} {
		t.Run(c.line+"/"+strings.TrimSpace(c.answer), func(t *testing.T) {
			b := repeatingMachine(t, apitype.RetryPreview{Notes: []string{repeatsAlign}})
			b.w.Input.TTY, b.w.Input.Stdin = c.answer != "", strings.NewReader(c.answer)
			b.w.Screen.ErrTTY = b.w.Input.TTY
			b.expect(c.code, strings.Fields(c.line)...)
			before, _, asked := strings.Cut(b.err.String(), "[y/N]")
			want := repeatsAlign
			if b.w.Screen.ErrTTY {
				want = "Stage align repeats 3 finished tasks"
			}
			b.wants("stderr", before, want)
			if retried := b.retryBody() != ""; asked != c.asks || retried != (c.code == exit.Done) {
				t.Errorf("asked is %v, and retried is %v", asked, retried)
			}
		})
	}
}

func TestRetryThatRepeatsNothingDoesNotAsk(t *testing.T) {
	b := repeatingMachine(t, apitype.RetryPreview{})
	b.w.Input.TTY, b.w.Input.Stdin = true, strings.NewReader("n\n")
	b.expect(exit.Done, "retry", "v")
}

func TestKeepFinishedIsSentOrExplained(t *testing.T) {
	for keepable, isUseless := range map[int]bool{3: false, 0: true} {
		b := repeatingMachine(t, apitype.RetryPreview{Keepable: keepable})
		b.expect(exit.Done, "retry", "v", "--keep-finished")
		if b.retryBody() != `{"keep_finished":true}` || strings.Contains(b.err.String(), "no effect") != isUseless {
			t.Errorf("with %d shards to keep, the command sends %s and says %q", keepable, b.retryBody(), b.err.String())
		}
	}
	b := repeatingMachine(t, apitype.RetryPreview{})
	b.expect(exit.BadUsage, "retry", "v", "--all", "--keep-finished")
	b.wants("stderr", b.err.String(), "It needs a stage")
}
