//go:build e2e && linux

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

func needParallel(t *testing.T) {
	t.Helper()
	if out, _ := exec.Command("parallel", "--version").Output(); !bytes.HasPrefix(out, []byte("GNU parallel")) {
		t.Skip("needs GNU parallel")
	}
}

// typed is a line that runs in bash.
type typed struct {
	*exec.Cmd
	out, diag bytes.Buffer
}

// typeLine starts a line in a folder. In it, lanjobs uses the given node.
func typeLine(l *harness.Lab, n *harness.Member, dir, line string) *typed {
	l.T.Helper()
	ctx, cancel := context.WithTimeout(l.T.Context(), 2*harness.Patience)
	l.T.Cleanup(cancel)
	c := &typed{Cmd: exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", line)}
	c.Env = append(os.Environ(), "LANJOBS_DATA_DIR="+n.Dir, "PARALLEL_HOME="+l.Dir, "PARALLEL=--will-cite", "LC_ALL=C",
		"PATH="+filepath.Dir(l.Exe)+":"+os.Getenv("PATH"))
	c.Dir, c.Stdout, c.Stderr, c.WaitDelay = dir, &c.out, &c.diag, harness.Patience
	if err := c.Start(); err != nil {
		l.T.Fatal(err)
	}
	return c
}

// TestProcParallelPage runs each pair of lines in docs/guides/run.md, on two machines, and compares what they print and leave.
func TestProcParallelPage(t *testing.T) {
	tier.Long(t) // other tests check the same with other lines
	t.Parallel()
	needParallel(t)
	_, section, _ := strings.Cut(repo.ReadText(t, repo.Root+"/docs/guides/run.md"), "\n## Coming from GNU parallel or xargs\n")
	section, _, _ = strings.Cut(section, "\n## ")
	pairs := regexp.MustCompile("```sh\n(.*)\n(.*lanjobs run.*)\n```").FindAllStringSubmatch(section, -1)
	if len(pairs) != 10 || strings.Count(section, "```sh") != 10 {
		t.Fatalf("the section has %d pairs of lines", len(pairs))
	}
	files := fstest.MapFS{
		"a.log":          {Data: []byte("pear\napple\n")},
		"it's $late.log": {Data: []byte("3\n1\n2\n")},
		"urls.txt":       {Data: []byte("https://example.com/a.jpg\nhttps://example.org/b&c;d.jpg\n")},
		"params.csv":     {Data: []byte("model,lr\nsmall,0.1\nvery large,0.01\n")},
	}
	m := machinesApart(t)
	for i, pair := range pairs {
		// find lists in any order, and the page's line for all machines gives parallel only this one.
		adjust := strings.NewReplacer("-print0", "-print0 | sort -z", "parallel --nonall -S : uname", "parallel --nonall -S : uname; uname").Replace
		line := folderLine{direct: adjust(pair[1]), through: adjust(pair[2])}
		t.Run(fmt.Sprint("b has another folder/", i+1), func(t *testing.T) { m.compareLines(t, line, files, otherFiles(files)) })
		t.Run(fmt.Sprint("b lacks the folder/", i+1), func(t *testing.T) { m.compareLines(t, line, files, nil) })
	}
}

// takeFiles returns the files of a folder, and removes it. Of a compressed file, which holds a date, it returns only the name.
func takeFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		var data []byte
		if err == nil && !d.IsDir() && filepath.Ext(name) != ".gz" {
			data, err = os.ReadFile(filepath.Join(dir, name))
		}
		files[name] = string(data)
		return err
	})
	if err != nil || os.RemoveAll(dir) != nil {
		t.Fatal(dir, err)
	}
	return files
}

// awkwardOutput prints bytes that are no text, no line end, nothing, or more than a machine keeps. From item 50 on, it waits for the gate in
// the middle of its output. Item 70 fails.
const awkwardOutput = `cd "$GATES"
[ $(($1 % 7)) = 0 ] && [ $1 != 70 ] && exit
printf 'begin %s\r\n\0\377\033[2J' $1
[ $1 = 3 ] && seq 2000000
if [ $1 -ge 50 ]; then
  : > "waits-$LANJOBS_NODE"
  until [ -e gate-awkward ]; do sleep 0.1; done
fi
printf 'end %s' $1
[ $1 != 70 ]
`

// TestProcKeepOrderEqualsParallel: a machine loses its processes and all its logs in the middle of the job.
func TestProcKeepOrderEqualsParallel(t *testing.T) {
	tier.Long(t) // other tests check the same with other lines
	t.Parallel()
	needParallel(t)
	m := machinesApart(t)
	l, door, n := m.Lab, m.Node("a"), m.Node("b")
	files := fstest.MapFS{"awkward.sh": {Data: []byte("GATES=" + l.Dir + "\n" + awkwardOutput)}}
	dir := m.folder(t, files, otherFiles(files))
	got := typeLine(l, door, dir, "seq 100 | lanjobs run --lines - --files awkward.sh -k -- sh awkward.sh")
	l.WaitFor(0, "b is in the middle of an item", func() bool { _, err := os.Stat(filepath.Join(l.Dir, "waits-b")); return err == nil })
	n.Kill(syscall.SIGKILL)
	l.WaitFor(0, "its guard and tasks are gone", func() bool {
		left := l.Processes(n.Dir)
		for _, p := range left {
			l.Signal(syscall.SIGKILL, p.PID)
		}
		return len(left) == 0
	})
	if err := os.RemoveAll(filepath.Join(n.Dir, "runner")); err != nil {
		t.Fatal(err)
	}
	l.Open("awkward")
	n.Restart()
	want := typeLine(l, door, dir, "seq 100 | parallel -k sh awkward.sh")
	_, _ = got.Wait(), want.Wait() // both fail with item 70
	if !bytes.Equal(got.out.Bytes(), want.out.Bytes()) || got.ProcessState.ExitCode() != 1 || want.ProcessState.ExitCode() != 1 {
		t.Errorf("lanjobs: %d bytes, %s\n%s\nparallel: %d bytes, %s\n%s", got.out.Len(), got.ProcessState, &got.diag, want.out.Len(), want.ProcessState, &want.diag)
	}
	if repeated := slices.ContainsFunc(l.Shards(door, "sh"), func(v apitype.ShardView) bool { return v.Attempt > 1 }); !repeated {
		t.Error("no shard was lost")
	}
}
