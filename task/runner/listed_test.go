//go:build unix

package runner

import (
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/system/systemtest/tier"
)

func TestShardRunsOnlyOnTheListedFile(t *testing.T) {
	b := newTestRunner(t)
	dir := t.TempDir()
	for name, text := range map[string]string{"same": "new", "other": "old"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	fingerprint, err := listed.Of(filepath.Join(dir, "same"))
	if err != nil {
		t.Fatal(err)
	}
	stored := []task.KV{{Name: "_LANJOBS_LISTED_ON", Value: "elsewhere"}, {Name: "_LANJOBS_LISTED_0", Value: string(fingerprint)}}
	for item, want := range map[string]task.End{"same": task.EndExited, "other": task.EndUnmet, "missing": task.EndUnmet} {
		a := b.assignment()
		a.Item, a.Shard = item, 0
		spec := job(func(s *task.StageSpec) {
			s.Run, s.Workdir, s.Paths, s.Env = "! env | grep LISTED", dir, []string{dir}, stored
		})
		if o := b.exit(b.startAs(a, spec, far())).Outcome; o.End != want || o.ExitCode != 0 {
			t.Errorf("%s: %s", item, o)
		}
	}
}

func TestShardRunsOnlyWithTheSameFiles(t *testing.T) {
	b := newTestRunner(t)
	here, there := t.TempDir(), t.TempDir()
	for path, text := range map[string]string{here + "/a": "1", here + "/b": "2", here + "/c": "3", there + "/a": "1", there + "/b": "other"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	items := []string{"a", "no file", "b", "c"}
	found, err := listed.Find(&task.StageSpec{Items: items}, here, []string{listed.ItemAlone})
	if err != nil {
		t.Fatal(err)
	}
	lacks := func(a *task.Assignment, size int) task.Need {
		spec := job(func(s *task.StageSpec) {
			s.Run, s.Workdir, s.Items, s.Size, s.SameFiles = "true", there, items, size, &task.SameFiles{Home: "elsewhere", Paths: found}
		})
		return b.exit(b.startAs(a, spec, far())).Outcome.Lacks
	}
	for shard, want := range []task.Need{{}, {}, {Kind: task.NeedFile, Name: "b"}, {Kind: task.NeedFile, Name: "c"}} {
		a := b.assignment()
		if a.Item, a.Shard = items[shard], shard; lacks(a, 0) != want {
			t.Errorf("shard %d does not lack %q", shard, want)
		}
	}
	a := b.assignment()
	a.Range = &task.ShardRange{Start: 1, End: 3}
	if got := lacks(a, 2); got.Name != "b" {
		t.Errorf("a batch lacks %q", got)
	}
}

func TestPreferredFilesAreComparedUntilATaskStarts(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	spec := job(func(s *task.StageSpec) {
		s.Run, s.Workdir, s.SameFiles = "true", t.TempDir(), &task.SameFiles{Home: "elsewhere", Preferred: []task.SamePath{{Path: "log", Prints: "AAAA"}}}
	})
	for _, c := range []struct {
		digest       string
		leeway, want task.Distance
	}{{"first", 0, 1}, {"first", 1, 0}, {"first", 0, 0}, {"updated", 0, 1}} {
		a := b.assignment()
		a.SpecDigest, a.Tolerance.Distance = c.digest, c.leeway
		if o := b.exit(b.startAs(a, spec, far())).Outcome; o.Lacks.Distance() != c.want {
			t.Errorf("%+v: %+v", c, o)
		}
	}
}
