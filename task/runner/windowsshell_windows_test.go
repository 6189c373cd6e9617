package runner

import (
	"os"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/preflight"
)

func TestCmdIsAWindowsShellHoweverAJobNamesIt(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+`\backup.bat`, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, program := range []string{"cmd", "CMD.EXE", `.\backup.bat`} {
		request := &preflight.Request{Dir: dir, Stage: task.StageSpec{Command: []string{program}}}
		request.Base = []task.KV{{Name: "PATH", Value: os.Getenv("PATH")}}
		request.Ask = func(_ string, access func() ([]byte, error)) ([]byte, error) { return access() }
		found, err := request.Run()
		if err != nil || !isWindowsShell("windows", found.Path) {
			t.Errorf("%s: %+v, %v", program, found, err)
		}
	}
}
