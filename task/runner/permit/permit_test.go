package permit

import (
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/adopt"
)

func launcher() *task.Spec {
	return &task.Spec{Name: "scans", Stages: []task.StageSpec{{Workdir: "/scans", Command: task.LauncherCommand, Resources: task.Resources{NoSlot: true}}}}
}

func TestAPermitCoversOnlyTheTypedJob(t *testing.T) {
	dir := t.TempDir()
	if err := Grant(dir, launcher()); err != nil || !Has(dir, launcher()) {
		t.Fatalf("no permit: %v", err)
	}
	for what, change := range map[string]func(*task.Spec){
		"name":     func(s *task.Spec) { s.Name = "other" },
		"files":    func(s *task.Spec) { s.Files = []task.File{{Name: "a"}} },
		"variable": func(s *task.Spec) { s.Stages[0].Env = []task.KV{{Name: "PATH", Value: "."}} },
		"setup":    func(s *task.Spec) { s.Stages[0].Setup = "true" },
		"folder":   func(s *task.Spec) { s.Stages[0].Workdir = "/" },
	} {
		spec := launcher()
		if change(spec); Has(dir, spec) {
			t.Errorf("the permit covers a job with another %s", what)
		}
	}
	if err := Revoke(dir, "scans"); err != nil || Has(dir, launcher()) {
		t.Fatalf("not revoked: %v", err)
	}
}

func TestAPermitOutlastsTheAdoptionOfItsLauncher(t *testing.T) {
	dir := t.TempDir()
	if err := Grant(dir, launcher()); err != nil || !Has(dir, adopt.Spec(launcher())) {
		t.Errorf("no permit: %v", err)
	}
}
