package cli

import (
	"os"
	"os/exec"
	"os/signal"

	"lanjobs/cli/terminal/exit"
)

// replaceProcess runs another program as if it had taken the place of this one. It reports false if that program cannot be started.
func replaceProcess(program string, args, env []string) (replaced bool, err error) {
	cmd := exec.Command(program, args...)
	cmd.Env = env
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	if cmd.Start() != nil {
		return false, nil
	}
	signal.Notify(make(chan os.Signal, 1), os.Interrupt) // Windows sends Ctrl-C to the other program too
	_ = cmd.Wait()                                       // ProcessState says how it ended
	return true, exit.Silently(cmd.ProcessState.ExitCode())
}
