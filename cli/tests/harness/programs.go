//go:build linux

package harness

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"lanjobs/cli/tests/repo"
)

// Binary builds the program once for all tests.
var Binary = sync.OnceValues(func() (string, error) {
	// Guard processes may still use the binary after the last test, so the next test run deletes it.
	const prefix = "/tmp/lanjobs-e2e-"
	old, _ := filepath.Glob(prefix + "*")
	for _, dir := range old {
		if pid, err := strconv.Atoi(strings.TrimPrefix(dir, prefix)); err == nil && errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
			_ = os.RemoveAll(dir)
		}
	}
	dir := prefix + strconv.Itoa(os.Getpid())
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	exe := filepath.Join(dir, "lanjobs")
	cmd := exec.Command("go", "build", "-o", exe, ".")
	cmd.Dir = repo.Root
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build: %w\n%s", err, out)
	}
	return exe, nil
})

// Build is an earlier version of lanjobs, built from the history of this repository.
type Build struct{ Source, Exe string }

var builds sync.Map

// buildRelease builds commit $1 in the folder $2, with today's Go. The releases up to 0.9.0 ask for raft 1.8.0, which cannot be downloaded
// everywhere. They get the versions of raft, raft-boltdb and go-metrics that today's go.mod names.
//
// It also replaces two modules of the releases that were made with Go 1.26:
//   - shoutrrr v0.17.0 cannot be downloaded everywhere. v0.13.2 lacks types.HTTPClientSetter, so its services use their own HTTP client.
//   - Their version of go-json-experiment does not compile with Go 1.27.
const buildRelease = `raft=$(go list -m -f '{{.Path}}@{{.Version}}' github.com/hashicorp/raft)
boltdb=$(go list -m -f '{{.Path}}@{{.Version}}' github.com/hashicorp/raft-boltdb/v2)
metrics=$(go list -m -f '{{.Path}}={{.Replace.Path}}@{{.Replace.Version}}' github.com/hashicorp/go-metrics)
mkdir "$2"; git archive -o "$2.tar" "$1"; cd "$2"; tar xf "$2.tar"
if grep -q 'hashicorp/raft v1.8.0' go.mod; then
	go mod edit -dropexclude github.com/hashicorp/raft-boltdb/v2@v2.3.1 -require "$raft" -require "$boltdb" -replace "$metrics"
fi
if grep -q 'shoutrrr v0.17.0' go.mod; then
	go mod edit -require github.com/nicholas-fedor/shoutrrr@v0.13.2 -require github.com/go-json-experiment/json@v1.27.2
	sed -i 's/types.HTTPClientSetter/interface{ SetHTTPClient(any) }/' node/notify/*.go
fi
go build -mod=mod -buildvcs=false -ldflags "-s -w -X main.version=$1" -o bin/lanjobs .`

// Release builds a commit once for all tests. The program calls itself by the commit. It skips the test if LeftOut says so.
func Release(t *testing.T, commit string) Build {
	t.Helper()
	skipIfLeftOut(t, commit)
	once, _ := builds.LoadOrStore(commit, sync.OnceValues(func() (Build, error) {
		today, err := Binary()
		b := Build{filepath.Join(filepath.Dir(today), commit), filepath.Join(filepath.Dir(today), commit, "bin", "lanjobs")}
		if err != nil {
			return b, err
		}
		cmd := exec.Command("sh", "-ec", buildRelease, "sh", commit, b.Source)
		cmd.Dir = repo.Root
		if out, err := cmd.CombinedOutput(); err != nil {
			return b, fmt.Errorf("cannot build commit %s; a shallow clone needs git fetch --unshallow: %w\n%s", commit, err, out)
		}
		return b, nil
	}))
	b, err := once.(func() (Build, error))()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Using returns a lab whose commands run another program. It shares the nodes.
func (l *Lab) Using(exe string) *Lab {
	other := *l
	other.Exe = exe
	return &other
}

// Program builds the module in dir with a version.
func (l *Lab) Program(dir, version string) string {
	l.T.Helper()
	exe := filepath.Join(l.Dir, version, "lanjobs")
	cmd := exec.Command("go", "build", "-buildvcs=false", "-ldflags", "-s -w -X main.version="+version, "-o", exe, ".")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		l.T.Fatalf("go build: %v\n%s", err, out)
	}
	return exe
}
