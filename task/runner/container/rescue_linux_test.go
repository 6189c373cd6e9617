package container

import (
	"maps"
	"strings"
	"testing"
	"time"

	"lanjobs/task/text/names"
)

func TestMovedOriginalIsKept(t *testing.T) {
	for _, c := range []struct {
		script     string
		limit      int
		kept, lost string
	}{
		{"mkdir ../done; mv a ../done/renamed", maxListed, "done/renamed", ""},
		{"mv sub ../done", maxListed, "done/.b", ""},
		{"mv a ../old; echo next >a", maxListed, "old", ""},
		{"cp a ..; rm a", maxListed, "a", ""},
		{"mv a ..; echo log >../log", maxListed, "a", "/scans/log"},
		{"cp -p a ../scratch", maxListed, "", "/scans/scratch"},
		{"touch .lanjobs-replaced; mv a ..", maxListed, "", "/scans/a"},
		{"mv sub ../done; echo log >../log", 1, "done/.b", "/scans/log"},
		{"mkdir ../.cache; cp -p a ../.cache", 1, "", ""},
	} {
		top := shellIn(t, t.TempDir(), "mkdir -p scans/new/sub; cd scans/new; echo scan >a; echo other >sub/.b; touch -t 202001010000 a sub/.b; cd ../..; pwd -P")
		mounted := mountPoints{top + "/scans/new"}
		folders := listUnmounted(mounted, mounted)
		maps.DeleteFunc(folders, func(dir string, _ []string) bool { return !names.IsWithin(dir, top) }) // other tests write there
		listed := listOriginals(mounted, c.limit, time.Now().Add(-time.Minute))
		shellIn(t, mounted[0], c.script)
		rescued, lost := folders.salvage(listed, top)
		kept := shellIn(t, mounted[0], "find . -path './.lanjobs-replaced/*' -type f | cut -d/ -f4-")
		if kept != c.kept || (rescued == "") != (kept == "") || strings.TrimPrefix(lost, top) != c.lost {
			t.Errorf("%s: got the copy %q, reported as %q, and the loss %q; want %q and %q", c.script, kept, rescued, lost, c.kept, c.lost)
		}
	}
}
