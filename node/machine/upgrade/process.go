package upgrade

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"lanjobs/node/machine/host"
	"lanjobs/task"
	"lanjobs/task/system/macos"
	"lanjobs/task/text/termtext"
	"lanjobs/transport"
)

// shimVariable has the process id of the shim. Its child's children inherit it, and have another parent.
const shimVariable = "LANJOBS_LAUNCHER"

// Launched reports whether a shim has started this process.
func Launched() bool { return os.Getenv(shimVariable) == strconv.Itoa(os.Getppid()) }

// FirstProcess reports whether this node or its shim is process 1, whose end also ends the container with all its tasks.
func FirstProcess() bool { return os.Getpid() == 1 || os.Getppid() == 1 && Launched() }

// Exit says how a child of the shim has ended.
type Exit struct {
	Code int    // -1 if a signal ended it, or if it did not start
	Text string // the same in words, with the child's last message
}

// Child is a node that runs as a child of the shim.
type Child struct {
	Exited <-chan Exit
	Stop   func(cause error) // asks the node for an orderly stop
	Kill   func()
}

// outputDelay is how long to wait for the output of a process that has ended, in case a child of it holds the pipe open.
const outputDelay = time.Second

// StartChild starts a program whose messages go to log. Closing its standard input asks it to stop. That works on every system, and also
// if the shim is killed.
func StartChild(path string, args []string, log io.Writer) (Child, error) {
	said := &lastMessage{}
	self, _ := os.Executable() // only for advice
	cmd := exec.Command(path, args...)
	cmd.Env = append(os.Environ(), shimVariable+"="+strconv.Itoa(os.Getpid()), macos.ResponsibleVariable+"="+self)
	cmd.Stderr = io.MultiWriter(said, lossy{log})
	cmd.SysProcAttr = withoutWindow()
	cmd.WaitDelay = outputDelay
	input, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return Child{}, err
	}
	exited := make(chan Exit, 1)
	go func() {
		_ = cmd.Wait() // ProcessState says how it ended
		exited <- Exit{cmd.ProcessState.ExitCode(), said.after(cmd.ProcessState.String())}
	}()
	stop := func(cause error) { // errors mean that the child has ended
		if errors.Is(cause, host.ErrShutdown) {
			_, _ = io.WriteString(input, shutdownWord)
		}
		_ = input.Close()
	}
	return Child{Exited: exited, Stop: stop, Kill: func() { _ = cmd.Process.Kill() }}, nil
}

// shutdownWord is what a shim writes to its child if the system shuts down. Windows tells only the service's own process.
const shutdownWord = "shutdown\n"

// AwaitStop waits until the shim asks this process to stop, and reports whether the system is shutting down.
func AwaitStop(input io.Reader) (shutsDown bool) {
	said, _ := io.ReadAll(input) // any error means that the shim is gone
	return string(said) == shutdownWord
}

// lossy ignores the errors of a writer. Otherwise a full disk would close the pipe of a child's log, and SIGPIPE would end the child.
type lossy struct{ io.Writer }

func (l lossy) Write(b []byte) (int, error) {
	_, _ = l.Writer.Write(b)
	return len(b), nil
}

// lastMessage keeps the line of a program's output that best explains its end: the first line of a crash report, the last error, or else
// the last line.
type lastMessage struct {
	line    []byte
	best    string
	crashed bool
}

const maxMessage = 300

func (m *lastMessage) Write(b []byte) (int, error) {
	for part := range bytes.Lines(b) {
		m.line = append(m.line, part[:min(len(part), maxMessage-len(m.line))]...)
		if part[len(part)-1] == '\n' {
			m.endLine()
		}
	}
	return len(b), nil
}

func (m *lastMessage) endLine() {
	line := string(m.line)
	m.line = m.line[:0]
	if m.crashed || strings.TrimSpace(line) == "" || line[0] == ' ' { // an indented line is the advice below an error
		return
	}
	m.best = line
	for _, crash := range []string{"panic: ", "fatal error: ", "SIG"} {
		m.crashed = m.crashed || strings.HasPrefix(line, crash)
	}
}

// after returns how a program has ended, followed by its last message.
func (m *lastMessage) after(end string) string {
	m.endLine()
	return strings.TrimSuffix(end+": "+strings.TrimSpace(termtext.Plain(strings.ToValidUTF8(m.best, ""))), ": ")
}

// About is what a program says of itself in the JSON of lanjobs version.
type About struct {
	Version string `json:"version"`
	Level   int    `json:"level"`
	OS      string `json:"os"`
	Arch    string `json:"arch"`
}

// System returns the program's system, as in linux/arm64.
func (a About) System() string { return a.OS + "/" + a.Arch }

// Ask runs lanjobs version with a program, and returns its answer.
func Ask(ctx context.Context, clock task.Clock, path string) (About, error) {
	ctx, cancel := transport.WithTimeout(ctx, clock, StartWithin)
	defer cancel()
	said := &lastMessage{}
	cmd := exec.CommandContext(ctx, path, "version", "-o", "json", "--data-dir", filepath.Join(filepath.Dir(path), "none")) // so it asks no node
	cmd.Stderr = said
	cmd.SysProcAttr = withoutWindow()
	cmd.WaitDelay = outputDelay
	out, err := cmd.Output()
	var about About
	switch _, ran := errors.AsType[*exec.ExitError](err); {
	case ctx.Err() != nil:
		return about, fmt.Errorf("it does not print its version within %.0f s", StartWithin.Seconds())
	case ran:
		return about, errors.New(said.after(err.Error()))
	case err != nil:
		return about, err
	case json.Unmarshal(out, &about) != nil || about.Version == "":
		return about, errors.New("it does not print its version")
	}
	return about, nil
}
