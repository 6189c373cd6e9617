//go:build linux

package runner

import (
	"os"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/container/podmantest"
)

func containerOverwritesFiles(t *testing.T, _ *podmantest.Podman) {
	const loop = `for f in *.txt; do mv $f ../done; done; `
	b := newTestRunner(t)
	for name, c := range map[string]struct {
		script string
		isLoss bool
	}{
		"a loop":                  {loop, true},
		"an accepted exit code":   {loop + "exit 3", true},
		"a stop":                  {loop + "echo ready; sleep 600", true},
		"a single move":           {"mv 1.txt ../done", false},
		"no folder on this side":  {strings.Replace(loop, "../done", "../absent", 1), false},
		"scratch in a new folder": {"mkdir ../done; cat 1.txt > ../done/part; rm 2.txt", false},
	} {
		top := t.TempDir()
		for _, dir := range []string{"/new", "/done"} {
			if err := os.Mkdir(top+dir, 0o700); err != nil {
				t.Fatal(err)
			}
		}
		for file, text := range map[string]string{"1.txt": "one", "2.txt": "second"} {
			if err := os.WriteFile(top+"/new/"+file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		s := inImage(script(c.script))
		stage := &s.Stages[0]
		stage.Workdir = top + "/new"
		stage.Retry.ExitCodes = task.ExitCodes{{From: 1, To: 255, Means: task.ExitOK}}
		x := b.start(s, far())
		if strings.Contains(c.script, "ready") {
			b.awaitReady(x)
			b.r.Stop(x, task.StopDrain, task.Hour)
		}
		o := b.exit(x).Outcome
		want := task.VerdictSucceeded
		if c.isLoss {
			want = task.VerdictPermanent
		}
		namesAll := strings.Contains(o.Message, "placement.paths: ["+top+"/done]") && strings.HasSuffix(o.Message, ": 1.txt")
		if stage.Retry.Judge(o) != want || namesAll != c.isLoss {
			t.Errorf("%s: %+v", name, o)
		}
	}
}
