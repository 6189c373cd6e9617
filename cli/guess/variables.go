package guess

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// shellVariables is for a script that relies on what the person's shell has exported. Tasks do not inherit that, and an empty variable
// turns "sort {} -o {}$suffix" into a command that overwrites its input. The finding never has a value.
func (s *stage) shellVariables() []Finding {
	getenv := s.job.Getenv
	if getenv == nil || len(s.EnvFiles) > 0 { // only the machines know what is in those files
		return nil
	}
	isLacking := func(name string) bool {
		return getenv(name) != "" && !s.setsVariable(name) && !s.provides(name) && !slices.Contains(s.job.Cluster().Variables, name)
	}
	found := Finding{Kind: ShellVariables}
	var shown []string
	for _, v := range s.run.variables {
		isOptional := v.HasDefault && !s.job.isTyped()
		if !isOptional && !slices.Contains(s.run.assigned, v.Name) && isLacking(v.Name) {
			shown = appendNew(shown, "$"+v.Name)
			found.Names = appendNew(found.Names, v.Name)
		}
	}
	needsBash := false
	for _, name := range s.run.functions {
		if isLacking(functionVariable(name)) {
			shown = append(shown, "the function "+name)
			found.Names = append(found.Names, functionVariable(name))
			needsBash = len(s.Command) > 0 && filepath.Base(s.Command[0]) != "bash" && !isPath(s.Command[0])
		}
	}
	if len(shown) == 0 {
		return nil
	}
	found.What = fmt.Sprintf("the command uses %s from your shell, which tasks do not get.", shortList(shown))
	if needsBash {
		found.What += " Only a script of bash -c can call a function."
	}
	return []Finding{found}
}

// ownVariable matches the variables that each task or shell has by itself, and those that describe the person's session.
var ownVariable = lazy.Regexp(`^(LANJOBS\w*|LANG|LC_\w+|PYTHONUNBUFFERED|_|PWD|OLDPWD|SHLVL|HOSTNAME|IFS|PS\d|TERM|COLUMNS|LINES|XDG_\w+|CI)$`)

// provides reports whether the tasks have their own value of a variable.
func (s *stage) provides(name string) bool {
	isForThreads := strings.HasSuffix(name, "_THREADS") && s.Resources.MilliCPU > 0
	isForGPUs := strings.HasSuffix(name, "_VISIBLE_DEVICES") && s.Resources.Cards() > 0
	return ownVariable().MatchString(name) || slices.Contains(task.PassedOn("windows"), name) || isForThreads || isForGPUs
}
