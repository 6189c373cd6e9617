package guard

import (
	"io"
	"log/slog"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/windows"

	"lanjobs/task/system/systemtest/tier"
)

// The test binary is the task. It repeats its input.
func TestSuspendedJobAnswersOnlyAfterItsThaw(t *testing.T) {
	tier.Medium(t)
	if os.Getenv("GUARD_TEST_ECHO") != "" {
		_, _ = io.Copy(os.Stdout, os.Stdin)
		return
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	exe, err := os.Executable()
	must(err)
	cmd := exec.Command(exe, "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "GUARD_TEST_ECHO=1")
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	job, err := makeJob()
	must(err)
	must(cmd.Start())
	defer func() { _, _ = windows.CloseHandle(job), cmd.Wait() }() // closing the job object kills the task
	must(confine(cmd.Process.Pid, job))
	ask := func() <-chan error {
		answer := make(chan error, 1)
		go func() {
			_, _ = in.Write([]byte("x"))
			_, err := out.Read(make([]byte, 1))
			answer <- err
		}()
		return answer
	}
	must(<-ask())
	stopped := (&guard{log: slog.Default()}).stopProcesses(&attempt{child: child{pid: cmd.Process.Pid, job: job}})
	answer := ask()
	select {
	case <-answer:
		t.Fatal("the frozen task has answered")
	case <-time.After(500 * time.Millisecond):
	}
	stopped.resume()
	must(<-answer)
}
