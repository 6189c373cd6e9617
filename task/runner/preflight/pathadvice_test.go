package preflight

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestPathAdviceKeepsTheFoldersOfItsSystem(t *testing.T) {
	for goos, separator := range map[string]string{"linux": ":", "darwin": ":", "windows": ";"} {
		_, setting, _ := strings.Cut(addFolder(goos), "'env.PATH=")
		setting, _, _ = strings.Cut(setting, "'")
		path, _ := task.ExpandVars(setting, maxText, func(name string) (string, bool) {
			isSet := name != "HOME" || goos != "windows"
			if name == "PATH" {
				return "first" + separator + "last", true
			}
			return "home", isSet && slices.Contains(task.PassedOn(goos), name)
		})
		if got := strings.Split(path, separator); !slices.Equal(got, []string{"first", "last", "home/bin"}) {
			t.Errorf("%s: %q", goos, got)
		}
	}
}

func TestOnlyWindowsSendsItsBuiltinsToCmd(t *testing.T) {
	for _, c := range []struct{ goos, program, want string }{
		{"windows", "echo", "write cmd /c echo"},
		{"windows", "DIR", "write cmd /c DIR"},
		{"windows", "ffmpeg", "Install it"},
		{"linux", "copy", "Install it"},
	} {
		if got := programAdvice(c.goos, c.program, false); !strings.Contains(got, c.want) {
			t.Errorf("%s on %s: %s", c.program, c.goos, got)
		}
	}
}

// prepareIn prepares a program in a workdir, on a machine with an empty PATH.
func prepareIn(t *testing.T, workdir, program string) error {
	r := Request{Node: "pc", Dir: t.TempDir(), Stage: task.StageSpec{Workdir: workdir, Command: []string{program}},
		Ask: func(_ string, access func() ([]byte, error)) ([]byte, error) { return access() }}
	_, err := r.Run()
	return err
}

func TestTheAdviceForAProgramInTheFolderStartsIt(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "conv.exe"), nil, 0o755); err != nil {
		t.Fatal(err)
	}
	err := prepareIn(t, dir, "conv.exe")
	if err == nil {
		t.Fatal("the folder was searched like the PATH")
	}
	_, advised, _ := strings.Cut(err.Error(), "folder, write ")
	if prepareIn(t, dir, advised) != nil {
		t.Errorf("the advice does not help: %v", err)
	}
}

func TestAWorkdirOfAnotherSystemIsMissing(t *testing.T) {
	dirs := []string{`C:\Users\me`, `\\nas\media`}
	if runtime.GOOS == "windows" {
		dirs = []string{"/home/me"}
	}
	for _, dir := range dirs {
		err := prepareIn(t, dir, "uname")
		if err == nil || !strings.Contains(err.Error(), "no such directory "+dir) || !strings.Contains(err.Error(), "--anywhere") {
			t.Errorf("%s: %v", dir, err)
		}
	}
}
