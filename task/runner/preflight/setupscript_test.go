package preflight

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"lanjobs/task"
)

// lanjobs is often installed in the same folder as the Python of the system.
func TestPythonOfTheSetupComesFirst(t *testing.T) {
	system, venv := t.TempDir(), t.TempDir()
	programs := []string{filepath.Join(system, "python3"), filepath.Join(venv, "bin", "python3")}
	if runtime.GOOS == "windows" {
		programs = []string{filepath.Join(system, "python3.exe"), filepath.Join(venv, "Scripts", "python.exe")}
	}
	for _, p := range programs {
		if err := errors.Join(os.MkdirAll(filepath.Dir(p), 0o700), os.WriteFile(p, nil, 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	AddPython3(venv)
	s := &Request{Dir: t.TempDir(), Commands: system, SetupDir: venv, Stage: task.StageSpec{Command: []string{"python3"}},
		Ask: func(_ string, access func() ([]byte, error)) ([]byte, error) { return access() }}
	if p, err := s.Run(); err != nil || !strings.HasPrefix(p.Path, venv) {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestShellOfASetup(t *testing.T) {
	for _, c := range []struct{ shell, setup, want string }{
		{"bash", "make", "bash"},
		{"python3", "make", "sh"},
		{"", "make", "sh"},
		{"auto", "#!/usr/bin/env python3\nprint('python3 -m venv')", "python3"},
		{"auto", "py -m venv $env:LANJOBS_SETUP_DIR", "pwsh"},
	} {
		st := SetupStage(&task.StageSpec{Shell: c.shell, Setup: c.setup, Run: "#!/bin/zsh\nwork"})
		if got, _ := shellOf(&st, "linux"); got != c.want || st.Run != c.setup {
			t.Errorf("%+v: %s runs %q", c, got, st.Run)
		}
	}
}
