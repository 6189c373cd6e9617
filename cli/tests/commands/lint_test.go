package commands

import (
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/text/paste"
)

func newLintMachine(t *testing.T) *fakeMachine {
	b := newAdviceMachine(t)
	for _, name := range []string{"work.py", "a.srt", "b.srt", "c.srt", "in/b.mov"} {
		b.write(name, name)
	}
	b.write("unsent.yaml", "name: unsent\nrun: python3 work.py\n")
	b.write("piped.yaml", "name: piped\nrun: python3 work.py | wc\nshell: sh\n")
	b.write("nightly.yaml", "name: nightly\nrun: python3 work.py\nfiles: [work.py]\nschedule: {every: 1d}\n")
	return b
}

func TestEveryWayToSubmitChecksTheJob(t *testing.T) {
	const companions = `--each '*.mov' --results '{.}.mkv' -- mux {} -i {.}.srt`
	for line, want := range map[string]string{
		`lanjobs submit piped.yaml`:                                          "files: [work.py]",
		`lanjobs submit --dry-run piped.yaml`:                                "files: [work.py]",
		`lanjobs run --detach piped.yaml`:                                    "files: [work.py]",
		`lanjobs run --schedule 1h unsent.yaml`:                              "files: [work.py]",
		`lanjobs run --detach --results out -- sh -c 'python3 work.py | wc'`: "--files work.py",
		`lanjobs run --dry-run --schedule 1h ` + companions:                  "--files " + paste.Quote("{.}.srt"),
		`lanjobs run --schedule 1h --sync ` + companions:                     "--files " + paste.Quote("{.}.srt"),
		`lanjobs run --schedule 1h -- tar czf /tmp/in.tgz in/a.mov in/b.mov`: "filled in in/*",
		`lanjobs submit nightly.yaml`:                                        "each run gets work.py as of now",
	} {
		b := newLintMachine(t)
		if b.types(line) != exit.Done || strings.Count(b.err.String(), want) != 1 {
			t.Errorf("%s must say %s once: %s", line, want, b.transcript())
		}
	}
}

func TestTheFlagForACompanionEndsItsNote(t *testing.T) {
	const line = `lanjobs run --dry-run --schedule 1h --each '*.mov' --results '{.}.mkv' -- mux {} -i {.}.srt`
	b := newLintMachine(t)
	b.types(line)
	if b.types(b.stepOf(report.SendItems, line)) != exit.Done || strings.Contains(b.err.String(), "do not get") {
		t.Error(b.transcript())
	}
}

func TestAScheduleSaysThatItsFilesAreFixedOnlyWhenTheyChange(t *testing.T) {
	b := newLintMachine(t)
	for i, step := range []struct {
		script, flags string
		says          bool
	}{{"one", "", true}, {"one", "", false}, {"one", " --set timeout=1h", false}, {"two", " --yes", true}} {
		b.write("work.py", step.script)
		if b.types("lanjobs submit nightly.yaml"+step.flags) != exit.Done || strings.Contains(b.err.String(), "as of now") != step.says {
			t.Errorf("submit %d: %s", i+1, b.transcript())
		}
	}
}
