package commands

import (
	"os"
	"strings"
	"testing"
)

func TestRunTakesASetupScript(t *testing.T) {
	const script = `python3 -m venv "${LANJOBS_SETUP_DIR}" && echo {}`
	b := newFakeMachine(t)
	if st := quick(t, b, "--setup", script, "--", "python3", "x.py").Stages[0]; st.Setup != script {
		t.Errorf("%+v", st)
	}
}

func TestRunSaysThatTasksLackTheActiveVenv(t *testing.T) {
	b := newFakeMachine(t)
	if err := os.MkdirAll(b.w.Input.Path("venv/bin"), 0o700); err != nil {
		t.Fatal(err)
	}
	b.write("venv/bin/python3", "")
	b.env["VIRTUAL_ENV"] = b.w.Input.Path("venv")
	for name, text := range map[string]string{
		"fit.py": "#!/usr/bin/env python3\n",
	} {
		b.write(name, text)
	}
	path := "env.PATH=" + b.w.Input.Path("venv/bin")
	for line, advice := range map[string]string{
		"--,python3":                            path,
		"--,./fit.py":                           path,
		"--,sh,-c,cd . && python3 fit.py":       path,
		"--,bash,-ec,x=$(python3 fit.py)":       path,
		"--,timeout,5,env,A=1,nice,python3":     path,
		"--each,fit.py,--,./{}":                 path,
		"--,ffmpeg":                             "",
		"--,/usr/bin/python3":                   "",
		"--,sh,-c,. venv/bin/activate; python3": "",
		"--,grep,python3,fit.py":                "",
		"--,env,PATH=/x,python3":                "",
		"--setup,x,--,python3":                  "",
		"--set,env.PATH=/x,--,python3":          "",
	} {
		quick(t, b, strings.Split(line, ",")...)
		noted := strings.Contains(b.err.String(), "Python environment")
		if noted != (advice != "") || !strings.Contains(b.err.String(), advice) {
			t.Errorf("%s: %s", line, b.err)
		}
	}
	b.env["CONDA_PREFIX"], b.env["VIRTUAL_ENV"] = b.env["VIRTUAL_ENV"], b.w.Input.Path("empty")
	quick(t, b, "--", "./fit.py")
	b.wants("the note about conda", b.err.String(), path)
}
