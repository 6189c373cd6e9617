//go:build unix

package runner

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestAFailedBatchNamesTheFilesThatItHasChanged(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	const work = `echo 320 > "$1"; rm "$3"; chmod 600 "$4"; echo 640 > "$5"; echo new > "$6"; `
	for name, c := range map[string]struct {
		script   string
		attempts int
		absolute bool
		want     []int64
	}{
		"failure":        {work + "exit 1", 1, false, []int64{10, 12}},
		"absolute items": {work + "exit 1", 1, true, []int64{10, 12}},
		"success":        {work, 1, false, nil},
		"two attempts":   {work + "exit 1", 2, false, nil},
	} {
		dir, a := t.TempDir(), b.assignment()
		a.Items = []string{"changed", "untouched", "removed", "chmod", "same text", "created"}
		a.Range = &task.ShardRange{Start: 10, End: 16}
		for _, item := range a.Items[:5] {
			if err := os.WriteFile(filepath.Join(dir, item), []byte("640\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		spec := command("sh", "-c", c.script, "sh", "${"+task.ItemsVar+"}")
		stage := &spec.Stages[0]
		stage.Size, stage.Retry.Attempts = 6, c.attempts
		if c.absolute {
			a.Items = task.Map(a.Items, func(item string) string { return filepath.Join(dir, item) })
		} else {
			stage.Workdir = dir
		}
		if e := b.exit(b.startAs(a, spec, far())); !slices.Equal(e.Changed, c.want) {
			t.Errorf("%s: changed %v, want %v; %s", name, e.Changed, c.want, e.Outcome.Full())
		}
	}
}
