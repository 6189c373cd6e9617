//go:build e2e && linux

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/cli/tests/harness"
)

// apart is a cluster of machines that share no folder. Commands are typed on a. The machine b has its own disk at the same path, and
// lacks some programs. It has more slots than a, so it gets work unless something keeps that away from it.
type apart struct {
	*harness.Lab
	disk, diskOfB string // b sees diskOfB at the path disk
}

// lackedByB are the programs that b does not have.
var lackedByB = []string{"stat", "cut", "basename"}

// machinesApart starts a and b, and further machines that share the disk of a. Without root it needs user namespaces, or the test is skipped.
func machinesApart(t *testing.T, sharing ...string) *apart {
	t.Helper()
	l := harness.NewLab(t)
	m := &apart{l, filepath.Join(l.Dir, "disk"), filepath.Join(l.Dir, "disk-of-b")}
	namespaces := []string{"--mount"}
	if os.Geteuid() != 0 {
		namespaces = []string{"--user", "--mount"}
	}
	box := harness.NewBox(t, namespaces, `
		cd "$1"; shift
		mkdir disk disk-of-b layers
		mount --bind disk-of-b disk
		mount -t tmpfs none layers; mkdir layers/top layers/work
		mount -t overlay none -o "lowerdir=/usr/bin,upperdir=$PWD/layers/top,workdir=$PWD/layers/work" /usr/bin
		cd /usr/bin; rm "$@"`, append([]string{l.Dir}, lackedByB...)...)
	withSlots := func(n int) []string { return []string{"sh", "-c", `exec "$@" --slots ` + strconv.Itoa(n), "sh"} }
	for i, name := range append([]string{"a", "b"}, sharing...) {
		l.Add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.Port)).Wrap = withSlots(1)
	}
	l.Node("b").Wrap = slices.Concat(box.Enter, withSlots(4))
	l.Start()
	return m
}

// onB returns the path at which the test finds what b has at a path.
func (m *apart) onB(path string) string { return m.diskOfB + strings.TrimPrefix(path, m.disk) }

// folder writes a folder on a and on b, and returns its path. If ofB is nil, b lacks it.
func (m *apart) folder(t *testing.T, ofA, ofB fstest.MapFS) string {
	t.Helper()
	dir, err := os.MkdirTemp(m.disk, "work")
	if err = errors.Join(err, os.CopyFS(dir, ofA)); ofB != nil {
		err = errors.Join(err, os.CopyFS(m.onB(dir), ofB))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// otherFiles returns files with the same names and sizes, and with other content.
func otherFiles(files fstest.MapFS) fstest.MapFS {
	other := fstest.MapFS{}
	for name, f := range files {
		data := []byte(strings.Repeat("#", max(len(f.Data)-1, 0)) + "\n")
		other[name] = &fstest.MapFile{Data: data, Mode: f.Mode}
	}
	return other
}

// meet returns a script that waits until n machines have begun a task of its job. No machine can then do all the work alone.
func (m *apart) meet(n int) string {
	return fmt.Sprintf(`met=%s/met-$LANJOBS_JOB_ID; mkdir -p $met; touch $met/$LANJOBS_NODE; until [ $(ls $met | wc -l) -ge %d ]; do sleep 0.05; done`, m.Dir, n)
}

// The tests on two machines would prove nothing if b saw the files and programs of a, or got no work.
func TestProcMachinesApartDiffer(t *testing.T) {
	t.Parallel()
	m := machinesApart(t)
	files := fstest.MapFS{"note": {Data: []byte("mine\n")}}
	dir := m.folder(t, files, otherFiles(files))
	for line, want := range map[string]string{
		`lanjobs run --on a -- cat note`: "mine\n",
		`lanjobs run --on b -- cat note`: "####\n",
		`lanjobs run --on a -- sh -c 'for p; do command -v $p; done | wc -l' sh ` + strings.Join(lackedByB, " "):    fmt.Sprintln(len(lackedByB)),
		`lanjobs run --on b -- sh -c 'for p; do command -v $p; done | wc -l' sh sh ` + strings.Join(lackedByB, " "): "1\n",
		// The line names no machine, and no file that lanjobs could compare, so that both take part.
		`seq 12 | lanjobs run --workdir . --lines - -k -- sh -c '` + m.meet(2) + `; echo $LANJOBS_NODE $(cat n$(echo ote)) # {}' | sort -u`: "a mine\nb ####\n",
	} {
		c := typeLine(m.Lab, m.Nodes[0], dir, line)
		if err := c.Wait(); err != nil || c.out.String() != want {
			t.Errorf("%s\nprinted %q, want %q: %v\n%s", line, &c.out, want, err, &c.diag)
		}
	}
}
