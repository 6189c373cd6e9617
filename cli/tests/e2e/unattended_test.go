//go:build e2e && linux

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/fstest"

	"golang.org/x/sys/unix"

	"lanjobs/cli/tests/harness"
)

// A script that is started from a terminal, tmux or ssh -t has that terminal as its input, but nobody types there. Lines that ask a person
// must still succeed. Those of the first way wait for a minute.
func TestProcQuestionsDoNotStopAScriptAtATerminal(t *testing.T) {
	t.Parallel()
	files := fstest.MapFS{
		"v1/report.sh": {Data: []byte("echo 1\n")},
		"v2/report.sh": {Data: []byte("echo 2\n")},
		"fields":       {Data: []byte("a:::b\n")},
		"job.yaml": {Data: []byte(`name: job
retry: {attempts: 1}
workdir: ${HERE}
stages:
  - {name: work, run: 'test -e again || { touch again; exit 1; }'}
  - {name: tidy, when: always, run: 'echo tidied >> tidy.log'}
`)},
	}
	const (
		retry    = `lanjobs submit job.yaml --set name=NAME --set env.HERE="$PWD" --wait > /dev/null || lanjobs retry NAME --wait FLAGS > /dev/null`
		schedule = `for v in v1 v2; do (cd $v; lanjobs run --name NAME --schedule '0 3 1 1 *' FLAGS -- sh report.sh > /dev/null) || exit; done; ` +
			`lanjobs schedule show NAME --file | grep -q /v2`
		colons = `lanjobs run FLAGS -- awk -F ::: '{ print $2 }' fields`
	)
	l := harness.NewLab(t)
	l.Found("a")
	ctx, cancel := context.WithTimeout(t.Context(), 2*harness.Patience)
	defer cancel()
	var lines sync.WaitGroup
	defer lines.Wait()
	for i, way := range []struct{ before, flags, after string }{
		{},
		{before: "exec 2> /dev/null; "},
		{before: "export LANJOBS_YES=1; "},
		{before: "set -m; (", after: ") & wait $!"},
		{flags: "-q"},
	} {
		for j, script := range []string{retry, schedule, colons} {
			line := strings.NewReplacer("NAME", fmt.Sprintf("asks-%d-%d", i, j), "FLAGS", way.flags).Replace(way.before + script + way.after)
			cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", line)
			cmd.Env = append(os.Environ(), "LANJOBS_DATA_DIR="+l.Node("a").Dir, "PATH="+filepath.Dir(l.Exe)+":"+os.Getenv("PATH"))
			cmd.Dir = t.TempDir()
			if err := os.CopyFS(cmd.Dir, files); err != nil {
				t.Fatal(err)
			}
			lines.Go(func() {
				if shown, waits, err := runAtTerminal(cmd); waits || err != nil {
					t.Errorf("%s\nwaits for an answer: %t, ends with: %v, and shows:\n%s", line, waits, err, shown)
				}
			})
		}
	}
}

var (
	endsInQuestion = regexp.MustCompile(`\[(y/N|Y/n)\] $`)
	announcesLimit = regexp.MustCompile(`without\s+an\s+answer\s+in`)
)

// runAtTerminal runs a command in the foreground of a new pseudo-terminal, which is its standard input and error. It returns what the
// terminal shows. If the command asks a question without a time limit, runAtTerminal kills it and reports that it waits.
func runAtTerminal(cmd *exec.Cmd) (shown string, waits bool, err error) {
	screen, terminal, err := openPseudoTerminal()
	if err != nil {
		return "", false, err
	}
	defer screen.Close()
	cmd.Stdin, cmd.Stderr = terminal, terminal
	cmd.Env = append(slices.Clip(cmd.Env), "TERM=xterm")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := errors.Join(cmd.Start(), terminal.Close()); err != nil {
		return "", false, err
	}
	var text []byte
	read := make(chan struct{})
	go func() {
		defer close(read)
		for chunk := make([]byte, 4096); ; {
			n, err := screen.Read(chunk)
			if err != nil {
				return
			}
			text = append(text, chunk[:n]...)
			if endsInQuestion.Match(text) && !announcesLimit.Match(text) {
				waits = true
				_ = cmd.Cancel() // the command may have ended
			}
		}
	}()
	err = cmd.Wait()
	screen.Close() // a program that the command has left may still have the terminal
	<-read
	return string(text), waits, err
}

// openPseudoTerminal returns both ends of a new pseudo-terminal.
func openPseudoTerminal() (screen, terminal *os.File, err error) {
	fd, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	err = errors.Join(err, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	screen = os.NewFile(uintptr(fd), "/dev/ptmx")
	if err == nil {
		terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		return nil, nil, errors.Join(err, screen.Close())
	}
	return screen, terminal, nil
}
