package reading

import (
	"context"
	"errors"
	"os/exec"
	"path/filepath"
	"time"
)

// Command returns a command that is killed with its children when ctx ends, and that opens no window.
func Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.WaitDelay = time.Second // a daemon that the program has started may keep its output open
	isolate(cmd)
	return cmd
}

// Output runs a program through Ask, under the name of its file, and returns its standard output.
func (r *Reader) Output(ctx context.Context, program string, args ...string) (string, error) {
	return r.run(ctx, (*exec.Cmd).Output, program, args)
}

// CombinedOutput is like Output, but includes the standard error.
func (r *Reader) CombinedOutput(ctx context.Context, program string, args ...string) (string, error) {
	return r.run(ctx, (*exec.Cmd).CombinedOutput, program, args)
}

func (r *Reader) run(ctx context.Context, output func(*exec.Cmd) ([]byte, error), program string, args []string) (string, error) {
	return Ask(ctx, r, filepath.Base(program), func(ctx context.Context) (string, error) {
		out, err := output(Command(ctx, program, args...))
		if errors.Is(err, exec.ErrWaitDelay) {
			err = nil
		}
		return string(out), err
	})
}

// startTimeout is how long the start of a program may take. A virus scanner may read all of it first.
const startTimeout = 20 * time.Second

// Start is cmd.Start with a timeout. After an error the caller must leave cmd alone: a program that starts too late is killed.
func (r *Reader) Start(name string, cmd *exec.Cmd) error {
	wanted := make(chan bool, 1)
	_, err := AskWithin(context.Background(), r, startTimeout, "the start of "+name, func(context.Context) (struct{}, error) {
		err := cmd.Start()
		if err == nil {
			go killUnless(wanted, cmd)
		}
		return struct{}{}, err
	})
	wanted <- err == nil
	return err
}

func killUnless(wanted <-chan bool, cmd *exec.Cmd) {
	if !<-wanted {
		_ = cmd.Process.Kill() // it may have ended by itself
		_ = cmd.Wait()
	}
}
