package preflight

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// runStage sets up a stage in dir and runs it. The error is that of the setup.
func runStage(t *testing.T, dir string, stage task.StageSpec, item string) (output string, code int, err error) {
	t.Helper()
	script, err := WriteScript(files.Paths{Script: filepath.Join(dir, "it's a script")}, &stage)
	if err != nil {
		t.Fatal(err)
	}
	s := &Request{Node: "nas", Dir: dir, Script: script, Stage: stage, Item: item, Base: append(BaseEnv(os.Getenv), task.KV{Name: "HOME", Value: dir}),
		Ask: func(_ string, access func() ([]byte, error)) ([]byte, error) { return access() }}
	p, err := s.Run()
	if err != nil {
		return "", 0, err
	}
	c := &exec.Cmd{Path: p.Path, Args: p.Args, Env: p.Env, Dir: p.Dir}
	out, err := c.CombinedOutput()
	if c.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), c.ProcessState.ExitCode(), nil
}

func TestTheFirstLineChoosesTheInterpreter(t *testing.T) {
	tier.Medium(t)
	for name, c := range map[string]struct {
		needs, shell, script, want string
		code                       int
	}{
		"bash":             {"bash", "auto", "#!/bin/bash\n[[ -d / ]] && echo {1..3}", "1 2 3\n", 0},
		"another folder":   {"bash", "auto", "#!/opt/homebrew/bin/bash --norc\r\necho {1..2}\r\n", "1 2\n", 0},
		"stops at a fault": {"bash", "auto", "#!/usr/bin/env bash\n(exit 3)\necho never", "", 3},
		"no pipefail":      {"sh", "auto", "#!/bin/sh\nfalse | echo yes", "yes\n", 0},
		"flags":            {"sh", "auto", "#!/usr/bin/env -S A=b sh -f\necho $A /*", "b /*\n", 0},
		"no shell":         {"awk", "auto", "#!/usr/bin/awk -f\nBEGIN { print 1 + 1 }", "2\n", 0},
		"the key wins":     {"sh", "sh", "#!/usr/bin/awk -f\necho sh", "sh\n", 0},
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.NeedUnixPrograms(t, c.needs)
			if out, code, err := runStage(t, t.TempDir(), task.StageSpec{Shell: c.shell, Run: c.script}, ""); out != c.want || code != c.code || err != nil {
				t.Errorf("%q, exit %d, %v", out, code, err)
			}
		})
	}
	_, _, err := runStage(t, t.TempDir(), task.StageSpec{Shell: "auto", Run: "#!/no/venv/bin/sh\necho never"}, "")
	if err == nil || !strings.Contains(err.Error(), "programs: [/no/venv/bin/sh]") {
		t.Errorf("a missing interpreter: %v", err)
	}
}

func TestWindowsGivesNoScriptForShToPowerShell(t *testing.T) {
	for script, want := range map[string]string{`ffmpeg -i "$LANJOBS_ITEM"`: "sh", "ffmpeg -i a.mov": "pwsh", "echo $env:LANJOBS_ITEM": "pwsh"} {
		if got, _ := shellOf(&task.StageSpec{Shell: "auto", Run: script}, "windows"); got != want {
			t.Errorf("%q: %s", script, got)
		}
	}
}

func TestPowerShellFailsWhenItsScriptFails(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "pwsh", "sh")
	for name, c := range map[string]struct {
		script, want string
		code         int
	}{
		"a success":          {"param($a = 'Größe')\n[pscustomobject]@{ name = $a }\nsh -c 'echo warning >&2' 2>&1", "Größe", 0},
		"UTF-8 in pipes":     {"$back = 'Größe 日本' | cat\nif ($back.Length -eq 8) { $back }", "Größe 日本", 0},
		"a program fails":    {"sh -c 'exit 12'\necho never", "12", 12},
		"without its error":  {"sh -c 'exit 12' 2>$null\necho never", "", 12},
		"no such program":    {"no-such-program --backup\necho never", "no-such-program", 127},
		"a cmdlet fails":     {"Get-Item /no/such/file\necho never", "/no/such/file", 1},
		"exit":               {"exit 75", "", 75},
		"a table, and exit":  {"[pscustomobject]@{ name = 'row' }\nexit 75", "row", 75},
		"its own check":      {"sh -c 'exit 1'\nif ($LASTEXITCODE -ge 8) { exit 9 }", "", 0},
		"|| in a string":     {"sh -c 'false || exit 12'\necho never", "12", 12},
		"$? in a comment":    {"sh -c 'exit 12' # or $?\necho never", "12", 12},
		"a code in a string": {"sh -c 'exit 1'\necho \"code $LASTEXITCODE\"", "code 1", 0},
		"a block, a comment": {"sh -c 'exit 1'\nif ($LASTEXITCODE -ge 8) { exit 9 }\n<#\nthe end\n#>", "", 0},
		"a variable is last": {"sh -c 'exit 1' || echo handled\nsh -c 'exit 12' ${HOME}", "handled", 12},
		"the last command":   {"sh -c 'exit 1' || echo handled\nsh -c 'exit 12'", "handled", 12},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, code, err := runStage(t, t.TempDir(), task.StageSpec{Shell: "pwsh", Run: c.script}, "")
			if !strings.Contains(out, c.want) || strings.Contains(out, "\nnever") || strings.HasPrefix(out, "never") || code != c.code || err != nil {
				t.Errorf("%q, exit %d, %v", out, code, err)
			}
		})
	}
}

func TestPowerShellLoopsOverABatch(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "pwsh", "sh")
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "lanjobs"), []byte("#!/bin/sh\nmkdir \"$HOME/asked\" 2>/dev/null || exit $LAST\necho Größe\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		last, work, want string // last is the exit code of the second lanjobs task next
		code             int
	}{
		"to its end":      {"1", "echo $item", "Größe\nafter\n", 0},
		"a program fails": {"1", "sh -c 'exit 12'", "12", 12},
		"the lease ends":  {"7", "echo $item", "Größe\n", 7},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			stage := task.StageSpec{Shell: "pwsh", Env: []task.KV{{Name: "PATH", Value: bin + ":${PATH}"}, {Name: "LAST", Value: c.last}},
				Run: "while ($item = lanjobs task next) { " + c.work + " }\necho after"}
			out, code, err := runStage(t, t.TempDir(), stage, "")
			if !strings.Contains(out, c.want) || strings.HasSuffix(out, "after\n") != (c.code == 0) || code != c.code || err != nil {
				t.Errorf("%q, exit %d, %v", out, code, err)
			}
		})
	}
}

// Windows PowerShell reads a script without the mark in the system's old code page.
func TestPowerShellScriptsHaveOneByteOrderMark(t *testing.T) {
	tier.Medium(t)
	file, err := WriteScript(files.Paths{Script: filepath.Join(t.TempDir(), "script")}, &task.StageSpec{Shell: "pwsh", Run: "\ufeffecho Größe"})
	if text, _ := os.ReadFile(file); err != nil || !strings.HasPrefix(string(text), "\ufeffecho Größe\n") {
		t.Errorf("%q, %v", text, err)
	}
}

func TestOnlyAnItemThatIsNoFileIsSplit(t *testing.T) {
	systemtest.NeedUnixPrograms(t, "sh")
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "Blue Sky.gz"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	stage := task.StageSpec{Command: []string{"sh", "-c", `printf '[%s]' ${LANJOBS_ITEM} "$1"`, "sh", "~/b"}}
	for item, want := range map[string]string{"Blue Sky.gz": "[Blue Sky.gz]", "-n 5": "[-n][5]"} {
		if out, _, err := runStage(t, dir, stage, item); out != want+"["+dir+"/b]" {
			t.Errorf("%q, %v", out, err)
		}
	}
}

func TestALineInOneWordGetsAHint(t *testing.T) {
	_, _, err := runStage(t, t.TempDir(), task.StageSpec{Command: []string{"gunzip -c ${LANJOBS_ITEM} > out/a"}}, "a.gz")
	shell := "sh -c"
	if runtime.GOOS == "windows" {
		shell = "cmd /c"
	}
	if err == nil || !strings.Contains(err.Error(), shell) {
		t.Error(err)
	}
}

func TestCmdScriptsGetNamesWhole(t *testing.T) {
	if runtime.GOOS != "windows" {
		t.Skip("only Windows has batch files")
	}
	dir, err := os.MkdirTemp("", "batch files") // the cleanup of t.TempDir fails in Wine
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	batch := filepath.Join(dir, "x.cmd")
	if err := os.WriteFile(batch, []byte("@echo [\"%~1\"] [%2]\r\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, item := range []string{"a.txt", "a b.txt", "R&D.txt", "a&ver", "a,b=c", "a^b (1)"} {
		out, _, err := runStage(t, dir, task.StageSpec{Command: []string{batch, "${LANJOBS_ITEM}", "next"}}, item)
		if want := `["` + item + `"] [next]`; strings.TrimSpace(out) != want {
			t.Errorf("%q, want %q; %v", out, want, err)
		}
	}
	if out, _, err := runStage(t, dir, task.StageSpec{Command: []string{"cmd", "/c", "echo", "${LANJOBS_ITEM}"}}, "a&ver"); strings.TrimSpace(out) != `"a&ver"` {
		t.Errorf("%q, %v", out, err)
	}
}
