//go:build unix

package preflight

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/macos"
)

func TestApplesStubCountsAsMissing(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	system, brew := filepath.Join(root, "usr/bin"), filepath.Join(root, "brew")
	for dir, code := range map[string]string{system: "_xcselect_invoke_xcrun", brew: "a program"} {
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(dir+"/python3", []byte(code), 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	before := macos.SystemStubs
	t.Cleanup(func() { macos.SystemStubs = before })
	macos.SystemStubs = macos.Stubs{Root: root}
	run := func(program, path string) (*Program, error) {
		r := Request{Dir: root, Base: []task.KV{{Name: "PATH", Value: path}}, Stage: task.StageSpec{Command: []string{program}},
			Ask: func(_ string, access func() ([]byte, error)) ([]byte, error) { return access() }}
		return r.Run()
	}
	if p, err := run("python3", system+":"+brew); err != nil || p.Path != brew+"/python3" {
		t.Errorf("with a later Python: %+v, %v", p, err)
	}
	for _, program := range []string{"python3", system + "/python3"} {
		_, err := run(program, system)
		bad, _ := errors.AsType[*StartError](err)
		if bad == nil || bad.Code != NotFound || bad.Lacks.Kind != task.NeedProgram || !strings.Contains(bad.Text, "xcode-select --install") {
			t.Errorf("%s: %#v", program, err)
		}
	}
}
