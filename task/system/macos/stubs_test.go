//go:build unix

package macos

import (
	"os"
	"path/filepath"
	"testing"
)

// mac returns the stubs of a Mac that has these files beside those of macOS.
func mac(t *testing.T, files ...string) Stubs {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, content string) {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"usr/bin/python3", "usr/bin/xcode-select", "opt/scanner"} {
		write(name, "\x00"+stubImport+"\x00")
	}
	for _, name := range append(files, "usr/bin/perl") {
		write(name, "a program")
	}
	if err := os.Symlink("usr/bin/python3", filepath.Join(root, "link")); err != nil {
		t.Fatal(err)
	}
	return Stubs{Root: root}
}

func TestStubsFailOnlyWithoutTheTools(t *testing.T) {
	bare := mac(t)
	for program, want := range map[string]bool{"usr/bin/python3": true, "link": true, "usr/bin/perl": false, "usr/bin/xcode-select": false, "opt/scanner": false} {
		if bare.Fails(filepath.Join(bare.Root, program), "") != want {
			t.Errorf("%s: want %v", program, want)
		}
	}
	if python := filepath.Join(bare.Root, "usr/bin/python3"); bare.Fails(python, "/Volumes/tools") || stubsOf("linux").Fails(python, "") {
		t.Error("it counts as missing with DEVELOPER_DIR, or on Linux")
	}
	for file, want := range map[string]bool{
		"Library/Developer/CommandLineTools/usr/lib/libxcrun.dylib":    false,
		"Applications/Xcode-beta.app/Contents/Developer/usr/bin/xcrun": false,
		"var/select/developer_dir/usr/lib/libxcrun.dylib":              false,
		"Library/Developer/CommandLineTools/usr/share/left-over":       true,
	} {
		if s := mac(t, file); s.Fails(filepath.Join(s.Root, "usr/bin/python3"), "") != want {
			t.Errorf("with %s: want %v", file, want)
		}
	}
}

func TestLookPathPassesOverAStub(t *testing.T) {
	s := mac(t, "brew/python3")
	system, brew := filepath.Join(s.Root, "usr/bin"), filepath.Join(s.Root, "brew")
	t.Setenv("PATH", system)
	t.Setenv("DEVELOPER_DIR", "")
	if found, err := s.LookPath("python3", system+":"+brew); found != brew+"/python3" {
		t.Errorf("%q, %v", found, err)
	}
	if found, err := s.LookPath("python3", system); err == nil {
		t.Errorf("found %s", found)
	}
}
