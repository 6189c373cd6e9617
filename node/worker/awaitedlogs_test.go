package worker

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/runner/output"
)

// exits lets an attempt print a text and end. It returns what the reporter would queue, after it has copied a long log.
func (l *copyCluster) exits(fence task.Fence, text string) *pendingReport {
	w := output.NewWriter(l.logs, fence.Execution(), l.clock, 1)
	w.Append(output.StreamOut, []byte(text))
	w.Close()
	e := &runner.Exit{Assignment: task.Assignment{Fence: fence}, Outcome: task.Outcome{End: task.EndExited}, Silent: text == "", HasReader: true}
	if l.queueEndedLog(e) {
		l.copyNow(context.Background(), fence.Execution())
	}
	return &pendingReport{report: task.Report{Fence: fence}}
}

func TestAwaitedOutputIsCopiedBeforeItsReport(t *testing.T) {
	copies(t, func(l *copyCluster) {
		l.setBackup("nas")
		start, texts := time.Now(), []string{strings.Repeat("a long log\n", 300_000), "", "one\n", "two"}
		var group []*pendingReport
		for i, text := range texts {
			group = append(group, l.exits(task.Fence(i+1), text))
		}
		calls := l.stores.calls
		if l.copyShort(context.Background(), group); l.stores.calls != calls+1 || time.Since(start) > 0 {
			t.Errorf("%d requests for the short logs, after %s", l.stores.calls-calls, time.Since(start))
		}
		for i, text := range texts {
			p, err := (&output.Folder{Dir: filepath.Join(l.stores.dir, "nas")}).Read(output.Query{Execution: task.Fence(i + 1).Execution(), Limit: 4 << 20})
			if err != nil || string(p.Data) != text || !p.Ended {
				t.Errorf("log %d: %d of %d bytes, complete: %t, %v", i, len(p.Data), len(text), p.Ended, err)
			}
		}
	})
}

func TestLeaderGetsShortOutputIfTheBackupMachineFails(t *testing.T) {
	copies(t, func(l *copyCluster) {
		l.leader = "mini"
		l.stores.off["nas"] = true
		l.setBackup("nas")
		texts := []string{"meets the failure\n", "knows of the failure\n", strings.Repeat("a long log\n", 30_000)}
		for i, want := range []string{texts[0], texts[1], ""} {
			fence := task.Fence(i + 1)
			l.copyShort(context.Background(), []*pendingReport{l.exits(fence, texts[i])})
			if got := l.has("mini", fence); got != want {
				t.Errorf("log %d: the leader has %d bytes before the report, want %d", i, len(got), len(want))
			}
		}
		l.setBackup("pc")
		time.Sleep(copyEvery + time.Second)
		for i, text := range texts {
			l.expect("later", "pc", task.Fence(i+1), text)
		}
	})
}

func TestReportsGoOnWithoutABackupMachine(t *testing.T) {
	copies(t, func(l *copyCluster) {
		l.stores.off["nas"] = true
		l.setBackup("nas")
		l.copyShort(context.Background(), []*pendingReport{l.exits(1, "one\n")})
		if _, refused := l.backup(); !refused {
			t.Error("the leader is not asked for another machine")
		}
		l.setBackup("mini")
		time.Sleep(copyEvery + 2*copyPause)
		l.expect("later", "mini", 1, "one\n")
	})
}
