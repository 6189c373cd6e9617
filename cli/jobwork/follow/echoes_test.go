package follow

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/stream"
)

type bubbleClock struct{ task.Clock }

func (bubbleClock) After(d time.Duration) <-chan time.Time { return time.After(d) }

// A step is "2 TEXT" (attempt 2 prints), "2:failed" (it ends), or "wait". @ stands for the attempt's name.
func TestRepeatedOutputIsFoldedHoweverItArrives(t *testing.T) {
	for name, c := range map[string]struct{ steps, want string }{
		"while they run":      {"1 bad\n|2 bad\n|3 bad\n|2:failed|3:failed|1:failed", "bad\n"},
		"in pieces":           {"1 a\nbad\n|2 a\nb|2 ad\n|1:failed|2:failed", "a\nbad\n"},
		"in other folders":    {"1 /home/a/@.script: bad\n|2 C:\\b\\@.script: bad\n|1:failed|2:failed", "/home/a/x1.script: bad\n"},
		"after a long start":  {"1 start\n|2 start\n|wait|1 bad\n|2 bad\n|1:failed|2:failed", "start\nstart\nbad\n"},
		"another error":       {"1 start\n|2 start\n|1 bad\n|2 worse\n", "start\nbad\nstart\nworse\n"},
		"only the beginning":  {"1 start\nbad\n|2 start\n|2:failed", "start\nbad\nstart\n"},
		"after its own lines": {"1 a\nTrace\n  at\nbad\n|2 b\nTrace\n  at\nbad\n|2:failed", "a\nTrace\n  at\nbad\nb\n"},
		"another traceback":   {"1 Trace\n  f\n  h\nbad\n|2 Trace\n  g\n|2   h\n|2 bad\n|2:failed", "Trace\n  f\n  h\nbad\nTrace\n  g\n  h\nbad\n"},
		"a success":           {"1 hello\n|2 hello\n|2:succeeded", "hello\nhello\n"},
		"like a success":      {"1 hello\n|1:succeeded|2 hello\n", "hello\nhello\n"},
		"a task that runs on": {"1 hello\n|2 hello\n|wait", "hello\nhello\n"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			logs := &Logs{API: &client.Client{Clock: bubbleClock{}}, Report: report.New(&screen.Screen{Quiet: true}), Sinks: map[string]*Sink{"": {Out: &out, TTY: true}}, Fold: true}
			p := &livePrinter{Logs: logs, attempts: map[task.Fence]*liveAttempt{}}
			for step := range strings.SplitSeq(c.steps, "|") {
				if step == "wait" {
					time.Sleep(echoWait + time.Second)
					continue
				}
				r := &apitype.OutputRecord{Kind: apitype.OutputAttemptEnd, Fence: task.Fence(step[0] - '0'), State: step[2:]}
				if step[1] == ' ' {
					r.Kind, r.Data = apitype.OutputBytes, []byte(strings.ReplaceAll(step[2:], "@", fmt.Sprint(r.Fence.Execution())))
				}
				if err := p.record(t.Context(), r); err != nil {
					t.Fatal(err)
				}
			}
			p.mu.Lock()
			defer p.mu.Unlock()
			if out.String() != c.want {
				t.Errorf("%s: %q, want %q", name, &out, c.want)
			}
		})
	}
}

func TestALogGetsOneTracebackOnce(t *testing.T) {
	const traceback = "Traceback\n  at f\nbad\n"
	for printed, want := range map[string]string{traceback: traceback, "bad\n": "bad\nbad\nbad\n"} {
		for _, inOrder := range []bool{false, true} {
			var out, diag strings.Builder
			sinks := map[string]*Sink{"stdout": {Out: &out}, "stderr": {Out: &diag}}
			logs := &Logs{API: &client.Client{Clock: bubbleClock{}}, Report: report.New(&screen.Screen{Quiet: true}), Sinks: sinks, Fold: true}
			var p printer = &livePrinter{Logs: logs, attempts: map[task.Fence]*liveAttempt{}}
			if inOrder {
				p = newOrderedPrinter(t.Context(), logs, stream.Query{Streams: []string{"stdout", "stderr"}}, func(err error) { t.Error(err) })
			}
			for shard := range 3 {
				for _, r := range []apitype.OutputRecord{
					{Kind: apitype.OutputBytes, Stream: "stdout", Data: []byte(printed)},
					{Kind: apitype.OutputBytes, Stream: "stderr", Data: []byte(printed)},
					{Kind: apitype.OutputAttemptEnd, State: "failed"},
					{Kind: apitype.OutputShardEnd, State: "failed"},
				} {
					r.Shard, r.Fence = shard, task.Fence(shard+1)
					if err := p.record(t.Context(), &r); err != nil {
						t.Fatal(err)
					}
				}
			}
			err := p.finish(t.Context(), true)
			if err != nil || diag.String() != want || out.String() != strings.Repeat(printed, 3) {
				t.Errorf("in order: %t: got %q and %q (%v), want all of standard output, and %q", inOrder, &out, &diag, err, want)
			}
		}
	}
}
