package preflight

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/system/mswin"
)

// StartError says why a command could not be started.
type StartError struct {
	Text string
	Code int // the exit code that a shell would return
	// Unmet means that this machine lacks a path, program, shell or user that the stage needs. Another machine then gets the shard, and the
	// attempt counts neither as failed nor as lost. Needs are checked before each start, because a network share can go offline.
	Unmet bool
	// Lacks is what is missing, if that is known.
	Lacks task.Need
	// OfMachine means that the machine has failed, and not the job. See MachineFailed.
	OfMachine bool
	// Secrets is like that of Program. Text may have them.
	Secrets []task.KV

	found   bool // the program exists but is not executable
	isStub  bool // the file only stands in for the program; see search.stub
	missing bool // a directory or the path of a program does not exist; its disk may not be mounted yet
}

func (e *StartError) Error() string { return e.Text }

// Unmet returns a *StartError which says that this machine lacks something that the stage needs. For released leaders, the text must
// contain what.String().
func Unmet(what task.Need, format string, args ...any) error {
	return &StartError{Unmet: true, Lacks: what, Text: fmt.Sprintf(format, args...)}
}

func cannotStart(code int, format string, args ...any) error {
	return &StartError{Code: code, Text: fmt.Sprintf(format, args...)}
}

// ExecError explains why the kernel has refused to start a program in a directory.
func ExecError(err error, path, dir string) *StartError {
	if bad := MachineError(err, path, dir); bad != nil {
		return bad
	}
	switch {
	case errors.Is(err, syscall.ENOENT):
		return &StartError{Code: 127, Text: fmt.Sprintf("%s: the program, or the interpreter in its #! line, does not exist (a Windows line end after the interpreter has the same effect)", path)}
	case errors.Is(err, syscall.EACCES):
		return &StartError{Code: 126, Text: fmt.Sprintf("%s: permission denied (the file is not executable, or %s cannot be entered)", path, dir)}
	case errors.Is(err, syscall.ENOEXEC):
		return &StartError{Code: 126, Text: fmt.Sprintf("%s: not a program for this machine, or a script without a #! line", path)}
	case errors.Is(err, syscall.E2BIG):
		return &StartError{Code: 126, Text: fmt.Sprintf("%s: arguments and environment are too long", path)}
	}
	return &StartError{Code: 126, Text: fmt.Sprintf("%s: %v", path, err)}
}

func (s *Request) command(v *vars, dir string) (path string, args []string, err error) {
	if s.Script != "" {
		return s.interpreter(v, dir)
	}
	c := &shell.Command{Words: s.Stage.Command, Env: s.Stage.Env, Lookup: v.get, Items: s.Items,
		IsFile: sync.OnceValue(func() bool { return s.itemExists(dir) })}
	if args, err = arguments(c, v); err != nil {
		return "", nil, err
	}
	if len(args) == 0 || args[0] == "" {
		return "", nil, cannotStart(127, "the command is empty")
	}
	path, err = s.lookProgram(args[0], v, dir)
	if bad, ok := errors.AsType[*StartError](err); ok && bad.Code == NotFound && !bad.isStub {
		switch {
		case strings.ContainsAny(c.Words[0], "|<>;&") || strings.Contains(c.Words[0], " ") && !isPath(strings.Fields(c.Words[0] + " x")[0]):
			err = cannotStart(NotFound, "no program %q on %s. A command has no shell: write each argument as a word of its own, or put %s before the line",
				args[0], s.Node, lineRunner(runtime.GOOS, args[0]))
		case !isPath(args[0]):
			advice := programAdvice(runtime.GOOS, args[0], s.isInFolder(args[0], v, dir))
			err = &StartError{Code: NotFound, Text: fmt.Sprintf("%s of %s. %s", bad.Text, s.Node, advice), Lacks: task.Need{Kind: task.NeedProgram, Name: args[0]}}
		}
	}
	c.ViaCmd = err == nil && mswin.This.IsCmdScript(path)
	if c.ViaCmd {
		args, err = arguments(c, v)
	}
	return path, args, err
}

// isInFolder reports whether the folder in which a command starts has a program of this name.
func (s *Request) isInFolder(program string, v *vars, dir string) bool {
	_, err := s.lookProgram("./"+program, v, dir)
	return err == nil
}

// expandingMany lets one command with more than manyItems items be expanded at a time. That takes ten times the memory of the items, and a
// machine with many slots would do it for a whole list at once.
var expandingMany sync.Mutex

const manyItems = 1000

// arguments expands a command, and adds the variables that the result refers to.
func arguments(c *shell.Command, v *vars) ([]string, error) {
	if len(c.Items) > manyItems {
		c.IsFile() // looks at the disk, which may hang, only the first time
		expandingMany.Lock()
		defer expandingMany.Unlock()
	}
	out, err := c.Expand()
	if err != nil {
		return nil, cannotStart(126, "%v", err)
	}
	v.setAll(out.Env)
	return out.Args, nil
}

// itemExists reports whether the item names a file or folder. If the disk does not answer it assumes so, because a name is never split.
func (s *Request) itemExists(dir string) bool {
	place := s.Item
	if !filepath.IsAbs(place) {
		place = filepath.Join(dir, place)
	}
	err := s.check("item "+place, func() error {
		_, err := os.Lstat(place)
		return err
	})
	return err == nil || MachineError(err, "", "") != nil
}

// NotFound is the exit code that a shell returns if it does not find a program.
const NotFound = task.NotFound

// NotFoundIn explains exit code 127 of a script, which most people do not know.
func NotFoundIn(node, path string) string {
	return fmt.Sprintf("a program in the script was not found on %s. PATH there: %s. %s", node, shortPath(path), addFolder(runtime.GOOS))
}

// PathIn returns the value of PATH in an environment.
func PathIn(env []string) string {
	for _, kv := range env {
		if name, value, _ := strings.Cut(kv, "="); varKey(name) == "PATH" {
			return value
		}
	}
	return ""
}

// longestPath is how many bytes of PATH an error message shows.
const longestPath = 80

func shortPath(path string) string {
	if len(path) <= longestPath {
		return path
	}
	list := filepath.SplitList(path)
	for i := range list {
		if begin := strings.Join(list[:len(list)-i], string(filepath.ListSeparator)); len(begin) <= longestPath {
			return fmt.Sprintf("%s and %d more", begin, i)
		}
	}
	return fmt.Sprintf("%d directories", len(list))
}
