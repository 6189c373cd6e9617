//go:build linux

package runner

import (
	"os"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/warning"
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
		"scratch at the folder":   {"echo scratch > ../done; rm 1.txt 2.txt", false},
		"scratch in a new folder": {"mkdir ../done; cat 1.txt > ../done/part; rm 2.txt", false},
	} {
		top := newScans(t)
		s := inImage(script(c.script))
		stage := &s.Stages[0]
		stage.Workdir = top + "/new"
		stage.Retry.ExitCodes = task.ExitCodes{{From: 1, To: 255, Means: task.ExitOK}}
		x := b.start(s, far())
		if strings.Contains(c.script, "ready") {
			b.awaitReady(x)
			b.r.Stop(x, task.StopDrain, task.Hour)
		}
		e := b.exit(x)
		isDoubt := func(w task.Warning) bool { return w.Kind == warning.MayBeLost && strings.HasSuffix(w.Name, "2.txt") }
		if strings.HasPrefix(name, "scratch") && !slices.ContainsFunc(e.Warnings, isDoubt) {
			t.Errorf("%s: got the warnings %+v, want a doubt about 2.txt", name, e.Warnings)
		}
		o := e.Outcome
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

func containerOverwritesFilesOfOtherFolders(t *testing.T, _ *podmantest.Podman) {
	b := newTestRunner(t)
	for name, c := range map[string]struct{ isWorkdir, isLink bool }{
		"a path":                   {},
		"a path that is a link":    {isLink: true},
		"a workdir that is a link": {isWorkdir: true, isLink: true},
	} {
		top := newScans(t)
		dir := top + "/new"
		advice := "placement.paths: [" + top + "/done]"
		if c.isLink {
			dir = newScans(t) + "/new/inbox"
			advice += ", and replace the link " + dir + " by " + top + "/new"
			if err := os.Symlink(top+"/new", dir); err != nil {
				t.Fatal(err)
			}
		}
		s := inImage(script("cd " + dir + "; for f in *.txt; do mv $f ../done; done"))
		if c.isWorkdir {
			s.Stages[0].Workdir = dir
		} else {
			s.Stages[0].Paths = []string{dir}
		}
		e := b.exit(b.start(s, far()))
		o := e.Outcome
		if o.ExitCode != task.DataError || !strings.Contains(o.Message, advice) {
			t.Errorf("%s: %+v", name, o)
		}
		if len(e.Warnings) != 1 || e.Warnings[0].Name != o.Message {
			t.Errorf("%s: the warnings are %+v", name, e.Warnings)
		}
	}
}

// newScans returns a folder that holds new/1.txt, new/2.txt and the folder done. Its path is short, because messages are clipped.
func newScans(t *testing.T) string {
	top, err := os.MkdirTemp("/tmp", "scans")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(top) })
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
	return top
}
