package sbatch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
)

// check checks a job file in a folder that has a script as f.sh and as sub/g.sh. Both texts write INDEX for Slurm's variable.
func check(t *testing.T, job, script string, env map[string]string) (note string, err error) {
	t.Helper()
	dir := t.TempDir()
	spell := strings.NewReplacer("INDEX", indexVar, "DIR", filepath.ToSlash(dir)).Replace
	if err := os.Mkdir(filepath.Join(dir, "sub"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"f.sh": script, "sub/g.sh": script, "index.sh": "export INDEX=$1"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(spell(text)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	spec, diags := jobfile.Load("job.yaml", []byte("name: fit\n"+spell(job)), jobfile.Options{})
	if len(diags) > 0 {
		t.Fatalf("%s is not valid: %v", job, diags)
	}
	notes, err := Job{Spec: spec, Dir: dir, Getenv: func(name string) string { return env[name] }}.Check()
	return strings.Join(notes, "\n"), err
}

const (
	header = "#!/bin/sh\n#SBATCH --array=1-4\n"
	array  = header + "fit $INDEX"
)

func TestArrayWithoutAnIndexIsRefused(t *testing.T) {
	for _, c := range []struct{ job, script string }{
		{"run: ./f.sh", array},
		{"command: [./f.sh]", array},
		{"command: [nice, -n, '5', env, A=1, bash, -eo, pipefail, f.sh]", array},
		{"command: [timeout, -s, KILL, 1h, env, -u, A, ./f.sh]", array},
		{"command: [sh, -c, 'cd sub && ./g.sh']", array},
		{"run: sh g.sh\nworkdir: DIR/sub", array},
		{"stages: [{name: a, run: date}, {name: b, run: . f.sh}]", array},
		{"run: \"#SBATCH -a 1-4\\nfit $INDEX\"", ""},
		{"run: python3 f.sh", "#SBATCH --array 1-4\nprint(os.getenv('INDEX', 1))"},
		{"run: ./f.sh", "\ufeff#!/bin/sh\r\n\r\n# fits\r\n#SBATCH -t 5 -a1-4\r\npython3 reads-it.py\r\n"},

		{"run: ./f.sh data", header + "fit ${INDEX:-1} $1"},
		{"run: ./f.sh", header + "export INDEX=${INDEX:-1}"},
		{"run: ./f.sh", header + ": ${INDEX:=1}"},
		{"run: ./f.sh", header + `if [ -z "$INDEX" ]; then INDEX=1; fi`},
		{"run: ./f.sh", header + "# try INDEX=1 ./f.sh\necho INDEX=$INDEX"},
		{"run: ./f.sh", header + "fit ${INDEX:-$1}"},
		{"run: ./f.sh", header + "fit ${INDEX:-$LANJOBS_SHARD}"},
		{"run: ./f.sh\nshards: 4", array},
		{"run: ./f.sh\nshards: 4", header + "fit ${INDEX:-$1}"},
		{"run: ./f.sh data\nshards: 4", header + "fit ${INDEX:-$SGE_TASK_ID}"},
		{"run: ./f.sh $LANJOBS_ITEM\nshards: {items: [a, b]}", header + "fit ${INDEX:-1} $1"},
	} {
		if _, err := check(t, c.job, c.script, nil); err == nil || !strings.Contains(err.Error(), "lanjobs help other-tools") {
			t.Errorf("%q with the script %q: got %v, want a refusal", c.job, c.script, err)
		}
	}
}

func TestRightJobGetsNeitherRefusalNorNote(t *testing.T) {
	for _, c := range []struct{ job, script string }{
		{"run: ./f.sh\nenv: {INDEX: '3'}", array},
		{"run: ./f.sh\nenv: {INDEX: ''}", array},
		{"run: ./f.sh\nenv_files: [/etc/fit.env]", array},
		{"command: [env, 'INDEX=${LANJOBS_ITEM}', ./f.sh]\nshards: {items: [a, b]}", array},
		{"run: INDEX=3 ./f.sh", array},
		{"run: for INDEX in 1 2; do . f.sh; done", array},
		{"run: . ./index.sh 3; ./f.sh", array},
		{"run: ./f.sh", header + "INDEX=3"},
		{"run: ./f.sh", header + "read -r INDEX <next"},
		{"run: ./f.sh 3", header + ". ./index.sh"},

		{"run: ./f.sh 3", header + "fit ${INDEX:-$1}"},
		{"run: ./f.sh 3", header + `fit "${1:-$INDEX}"`},
		{"run: ./f.sh\nshards: 4", header + "INDEX=${INDEX:-$LANJOBS_SHARD}"},
		{"run: python3 f.sh\nshards: 4", "#SBATCH --array=0-3\nprint(os.getenv('INDEX') or os.getenv('LANJOBS_SHARD'))"},
		{"run: ./f.sh\nshards: 4\nenv: {N: '${LANJOBS_SHARD}'}", header + "fit ${INDEX:-$N}"},
		{"run: ./f.sh $LANJOBS_ITEM\nshards: {items: [a]}", header + `if [ -n "$INDEX" ]; then i=$INDEX; else i=$1; fi`},
		{"run: ./f.sh 3", header + `if [ -n "$INDEX" ]; then i=$INDEX; else i=$1; fi`},
		{"run: ./f.sh\nenv: {N: '3'}", header + "fit ${INDEX:-$N}"},
		{"command: [env, 'N=${LANJOBS_ITEM}', ./f.sh]\nshards: {items: [a, b]}", header + "fit ${INDEX:-$N}"},
		{"run: ./f.sh $LANJOBS_ITEM\nshards: {items: [a, b]}", header + "fit $1"},
		{"run: python3 f.sh $LANJOBS_ITEM\nshards: {items: [a, b]}", "#SBATCH --array=0-3\nprint(os.getenv('INDEX') or sys.argv[1])"},

		{"command: [sbatch, f.sh]", array},
		{"run: cat ./f.sh; bash -n f.sh; python3 lint.py f.sh; timeout 5 sbatch ./f.sh", array},
		{"run: cd elsewhere && ./f.sh", array},
		{"run: ./f.sh", "date\n#SBATCH --array=1-4\n"},
		{"run: ./f.sh", "##SBATCH --array=1-4\nfit $INDEX"},
	} {
		if note, err := check(t, c.job, c.script, nil); err != nil || note != "" {
			t.Errorf("%q with the script %q: got the note %q and the error %v, want neither", c.job, c.script, note, err)
		}
	}
}

func TestOtherOptionsGetANote(t *testing.T) {
	for job, script := range map[string]string{
		"run: ./f.sh":         "#SBATCH --account=a -A b # --array=1-4\nfit",
		"run: INDEX=1 ./f.sh": "#SBATCH --array=1-4 --time=5\nfit $INDEX",
	} {
		if note, err := check(t, job, script, nil); err != nil || !strings.Contains(note, "f.sh") {
			t.Errorf("%q with the script %q: got the note %q and the error %v, want only a note", job, script, note, err)
		}
	}
}

func TestRunOfAScheduleIsNotChecked(t *testing.T) {
	if note, err := check(t, "run: ./f.sh", array, map[string]string{origin.ArgumentsVar: "stored"}); err != nil || note != "" {
		t.Errorf("got the note %q and the error %v, want neither", note, err)
	}
}
