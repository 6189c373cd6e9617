//go:build unix

package runner

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task"
)

func TestAReportQuotesNoSecret(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		stage task.StageSpec
		want  string
	}{
		"an env file":      {task.StageSpec{Run: `set -x; false "$OF_FILE"`}, "false ${OF_FILE}"},
		"a variable":       {task.StageSpec{Run: `echo "$OF_ENV $DATA_DIR"; false`}, "${OF_ENV} /public"},
		"a parameter":      {task.StageSpec{Run: `echo "$LANJOBS_PARAM_TOKEN"; false`}, "${LANJOBS_PARAM_TOKEN}"},
		"across the cut":   {task.StageSpec{Run: `printf "$OF_FILE$OF_FILE%04080d" 0; false`}, "${OF_FILE}0000"},
		"the setup":        {task.StageSpec{Setup: `echo "$OF_FILE"; false`, Run: "true"}, "${OF_FILE}"},
		"a missing folder": {task.StageSpec{Workdir: "/${OF_FILE}", Run: "true"}, "/${OF_FILE}"},
		"a missing tool":   {task.StageSpec{Command: []string{"${OF_FILE}"}}, "${OF_FILE}"},
		"a bad output":     {task.StageSpec{Run: `echo "$OF_FILE" > "$LANJOBS_OUTPUT"`}, `"${OF_FILE}"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newTestRunner(t)
			spec := job(func(st *task.StageSpec) {
				st.Run, st.Command, st.Setup, st.Workdir = c.stage.Run, c.stage.Command, c.stage.Setup, c.stage.Workdir
				st.Env = []task.KV{{Name: "OF_ENV", Value: "hunter2-env"}, {Name: "DATA_DIR", Value: "/public"}}
				st.EnvFiles = []string{b.file("db.env", "OF_FILE=hunter2-file\n")}
			})
			spec.Params = []task.Param{{Name: "token", Type: task.ParamText, Value: "hunter2-param"}}
			_, e := b.run(spec)
			quoted := e.Outcome.Message + e.Outcome.Tail + e.Outcome.Lacks.Name
			if strings.Contains(quoted, "r2-") || !strings.Contains(quoted, c.want) {
				t.Errorf("got %.300q, want %q and no secret", quoted, c.want)
			}
		})
	}
}

func TestAReportQuotesNoSecretOfAnotherStage(t *testing.T) {
	t.Parallel()
	needPrograms(t, "curl")
	b := newTestRunner(t)
	here := []string{b.file("db.env", "OF_FILE=hunter2\n")}
	elsewhere := []string{filepath.Join(t.TempDir(), "db.env")}
	for name, c := range map[string]struct {
		other task.StageSpec
		asks  string // the path in the task API
		want  string
	}{
		"a variable":                   {task.StageSpec{Name: "login", Env: []task.KV{{Name: "OF_ENV", Value: "hunter2"}}}, "inputs/login", "${OF_ENV}\n"},
		"a file":                       {task.StageSpec{Name: "login", EnvFiles: here}, "inputs/login", "${OF_FILE}\n"},
		"a file on another machine":    {task.StageSpec{Name: "login", EnvFiles: elsewhere}, "inputs/login", ""},
		"that file, and the state":     {task.StageSpec{Name: "login", EnvFiles: elsewhere}, "state/token", ""},
		"that file, but no values":     {task.StageSpec{Name: "login", EnvFiles: elsewhere}, "task", "hunter2\n"},
		"a file of a parallel stage":   {task.StageSpec{Name: "sign", EnvFiles: here}, "inputs/login", "${OF_FILE}\n"},
		"such a file elsewhere":        {task.StageSpec{Name: "sign", EnvFiles: elsewhere}, "inputs/login", "hunter2\n"},
		"a stage that has not yet run": {task.StageSpec{Name: "deploy", EnvFiles: here, Needs: []string{task.DefaultStage}}, "inputs/login", "hunter2\n"},
	} {
		spec := script(`curl -s -o /dev/null --unix-socket "$LANJOBS_SOCKET" http://task/v1/` + c.asks + "; echo hunter2; false")
		spec.Stages[0].Needs = []string{"fetch"}
		spec.Stages = []task.StageSpec{{Name: "login"}, {Name: "fetch", Needs: []string{"login"}}, spec.Stages[0]}
		if c.other.Name == "login" {
			spec.Stages[0] = c.other
		} else {
			spec.Stages = append(spec.Stages, c.other)
		}
		a := b.assignment()
		a.Stage = 2
		if o := b.exit(b.startAs(a, spec, far())).Outcome; o.ExitCode != 1 || o.Tail != c.want {
			t.Errorf("%s: got %+v, want the exit code 1 and the tail %q", name, o, c.want)
		}
	}
}

func TestARestartDropsOnlyTheTailThatItCannotMask(t *testing.T) {
	t.Parallel()
	for variable, want := range map[string]string{"PASSWORD": "", "DATA_DIR": "hunter2\n"} {
		b := newTestRunner(t)
		gate := filepath.Join(t.TempDir(), "gate")
		spec := script(`echo "$` + variable + `"; until [ -e '` + gate + `' ]; do sleep 0.05; done; false`)
		spec.Stages[0].Env = []task.KV{{Name: variable, Value: "hunter2"}}
		x := b.start(spec, far())
		b.until("the task has printed", func() bool { return b.log(x, "") == "hunter2\n" })
		if err := b.r.Close(); err != nil {
			t.Fatal(err)
		}
		b.open()
		if err := os.WriteFile(gate, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := b.exit(x).Outcome.Tail; got != want {
			t.Errorf("with %s, got the tail %q, want %q", variable, got, want)
		}
	}
}

func TestOnlyTheCommandGetsTheUmaskOfItsCaller(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	spec := script("umask")
	spec.Umask = 0o077
	if x, _ := b.run(spec); !strings.HasSuffix(b.log(x, ""), "077\n") {
		t.Errorf("got the umask %q, want 077", b.log(x, ""))
	}
	spec = command("sh", "-c", "kill -TERM $$")
	spec.Umask = 0o077
	if _, e := b.run(spec); e.Outcome.Signal != int(syscall.SIGTERM) {
		t.Errorf("got %+v, want the end of the command itself", e.Outcome)
	}
	broken := b.file("broken", "#!/no/such/shell\n")
	if err := os.Chmod(broken, 0o700); err != nil {
		t.Fatal(err)
	}
	spec = command(broken)
	spec.Umask = 0o077
	if _, e := b.run(spec); e.Outcome.End != task.EndStartFailed {
		t.Errorf("got %+v for a bad #! line, want a failed start", e.Outcome)
	}
}
