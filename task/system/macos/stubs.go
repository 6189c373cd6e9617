package macos

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// A Mac has about 90 stubs in /usr/bin, such as python3, git and make, which start the program of that name in Apple's developer tools.
// Without the tools they open a dialog and fail. So they are recognised by their files, and never started.

// DeveloperToolsFix says how to make the stubs work.
const DeveloperToolsFix = "To install them, type on that Mac: xcode-select --install"

// stubImport is the function of libxcselect that each stub calls, and no other program.
const stubImport = "_xcselect_invoke_xcrun"

// maxStubSize spares reading large programs. A stub has about 120 kB.
const maxStubSize = 1 << 20

// developerFolders are the places where a stub looks for the tools: the choice of xcode-select, and the defaults.
var developerFolders = []string{"var/select/developer_dir", "var/db/xcode_select_link", "Library/Developer/CommandLineTools", "Applications/Xcode*.app/Contents/Developer"}

// Stubs knows the stubs of a machine. The zero value is a system that has none.
type Stubs struct {
	// Root is the folder that stands for /.
	Root string
}

// SystemStubs has the stubs of this machine.
var SystemStubs = stubsOf(runtime.GOOS)

func stubsOf(goos string) Stubs {
	if goos == "darwin" {
		return Stubs{Root: "/"}
	}
	return Stubs{}
}

// Fails reports whether a program is a stub, or a link to one, and the developer tools are missing. developerDir is the program's
// DEVELOPER_DIR, which can name tools anywhere.
func (s Stubs) Fails(program, developerDir string) bool {
	if s.Root == "" || developerDir != "" {
		return false
	}
	file, err := filepath.EvalSymlinks(program)
	isApples := err == nil && filepath.Dir(file) == filepath.Join(s.Root, "usr", "bin")
	return isApples && !s.hasTools() && isStub(file)
}

// hasTools looks for the files to which a stub passes the call. An upgrade of macOS can leave the folder of the tools without them.
func (s Stubs) hasTools() bool {
	root := os.DirFS(s.Root)
	return slices.ContainsFunc(developerFolders, func(folder string) bool {
		libraries, _ := fs.Glob(root, path.Join(folder, "usr/lib/libxcrun.dylib")) // the patterns are valid
		programs, _ := fs.Glob(root, path.Join(folder, "usr/bin/xcrun"))
		return len(libraries)+len(programs) > 0
	})
}

func isStub(file string) bool {
	info, err := os.Stat(file)
	if err != nil || info.Size() > maxStubSize || filepath.Base(file) == "xcode-select" { // that one works without the tools
		return false
	}
	code, _ := os.ReadFile(file) // a program that may only be executed is no stub
	return bytes.Contains(code, []byte(stubImport))
}

// LookPath is exec.LookPath, except that it passes over a stub that would fail. It then searches the folders of otherPath.
func (s Stubs) LookPath(name, otherPath string) (string, error) {
	developerDir := os.Getenv("DEVELOPER_DIR")
	found, err := exec.LookPath(name)
	if err != nil || !s.Fails(found, developerDir) {
		return found, err
	}
	for _, dir := range filepath.SplitList(otherPath) {
		other, err := exec.LookPath(filepath.Join(dir, name))
		if err == nil && filepath.IsAbs(dir) && !s.Fails(other, developerDir) {
			return other, nil
		}
	}
	return "", fmt.Errorf("%s needs Apple's developer tools", found)
}

// StubHasFailed reports whether a task's output has the complaint of a stub. A script may call one, which no look at files can foresee.
func StubHasFailed(output string) bool {
	complaints := []string{"xcode-select: note: no developer tools were found", "xcode-select: error: no developer tools were found",
		"xcrun: error: invalid active developer path"}
	output = strings.ToLower(output)
	return slices.ContainsFunc(complaints, func(complaint string) bool { return strings.Contains(output, complaint) })
}
