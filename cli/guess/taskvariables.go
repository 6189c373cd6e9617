package guess

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
)

// The variables that lanjobs sets, without their prefix and apart from those of items and parameters. A note lists only the usual ones.
const (
	taskPrefix     = "LANJOBS_"
	usualVariables = "SHARD SHARDS ATTEMPT NODE JOB_ID JOB_NAME STAGE CHECKPOINT OUTPUT"
	rangeVariables = "RANGE_START RANGE_LAST RANGE_END"
	otherVariables = "EXECUTION_ID FENCE QUEUE SCHEDULED_FOR AFTER_JOB_ID DIR STOP SOCKET URL TOKEN NODE_DIR SETUP_DIR GPU ITEMS"
)

func prefixed(list string) []string {
	return task.Map(strings.Fields(list), func(name string) string { return taskPrefix + name })
}

func namesOf(vars []task.KV) []string {
	return task.Map(vars, func(kv task.KV) string { return kv.Name })
}

// inventedVariables is for a variable such as $LANJOBS_FILE, which looks as if lanjobs set it.
func (s *stage) inventedVariables() []Finding {
	if len(s.EnvFiles) > 0 {
		return nil
	}
	used := slices.Concat(s.setup.neededVariables(), s.run.neededVariables())
	if _, isInline := shell.InlineScript(s.Command); !isInline {
		used = append(used, task.VarsIn(strings.Join(s.Command, " "))...)
	}
	var invented []string
	for _, name := range used {
		hasOwnNote := len(s.job.Spec.Params) > 0 && strings.HasPrefix(name, task.ParamPrefix) // from package jobfile
		if strings.HasPrefix(name, taskPrefix) && !hasOwnNote && !s.hasTaskVariable(name) {
			invented = appendNew(invented, "$"+name)
		}
	}
	if len(invented) == 0 {
		return nil
	}
	return []Finding{{What: fmt.Sprintf("lanjobs does not set %s. This task has $%s and more. %s",
		shortList(invented), strings.Join(s.usefulVariables(), ", $"), listVariables)}}
}

func (s *stage) hasTaskVariable(name string) bool {
	all := slices.Concat(prefixed(usualVariables), prefixed(rangeVariables), prefixed(otherVariables), namesOf(s.ItemVars("", "/")))
	isOfAlert := strings.HasPrefix(name, task.AlertVar) // a channel may submit the job
	return slices.Contains(all, name) || s.HasRowVar(name) || isOfAlert
}

// usefulVariables returns the variables that have a value in the tasks of the stage, the most particular first.
func (s *stage) usefulVariables() (names []string) {
	switch {
	case len(s.Columns) > 0:
		names = task.Map(s.Columns, task.ColumnVar)
	case len(s.Items) > 0 || s.ShardsFrom != "":
		names = namesOf(s.ItemVars("", "/"))
	case s.Range != nil:
		names = prefixed(rangeVariables)
	}
	return slices.Concat(names, namesOf(task.ParamVars(s.job.Spec.Params)), prefixed(usualVariables))
}

// neededVariables returns the variables that a script reads, and neither sets nor can do without.
func (s *script) neededVariables() (names []string) {
	if s.mayAssignAny {
		return nil
	}
	optional := slices.Clone(s.assigned)
	for _, c := range s.calls {
		hasOneOperand := len(c.Words) == 2 || slices.Index(c.Words, "]") == 2
		asksIfEmpty := hasOneOperand || slices.Contains(c.Words, "-n") || slices.Contains(c.Words, "-z")
		if listed("[ test", c.program()) && asksIfEmpty {
			optional = append(optional, task.VarsIn(strings.Join(c.args(), " "))...)
		}
	}
	for _, v := range s.variables {
		names = appendNew(names, v.Name)
		if v.HasDefault {
			optional = append(optional, v.Name)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(optional, name) })
}
