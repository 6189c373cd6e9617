//go:build unix

package cli

import "syscall"

// replaceProcess lets another program take the place of this one. It returns only if that program cannot be started.
func replaceProcess(program string, args, env []string) (replaced bool, err error) {
	_ = syscall.Exec(program, append([]string{program}, args...), env) // the installed program then runs the command
	return false, nil
}
