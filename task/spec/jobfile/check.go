package jobfile

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/names"
)

// checker finds the errors of a finished spec, and their places in the job file.
type checker struct {
	diags  *diagnostics
	places keyPlaces
	folder *jobFolder
	now    time.Time

	assumesHeader bool // Options.WasAccepted
	isStored      bool // Options.IsStored
}

func (c checker) check(spec *task.Spec, f *file) {
	c.rules(spec, f)
	if c.diags.count() == 0 {
		c.refuseResultsAtOriginals(spec, f)
		c.refuseClashes(spec, f)
		c.refuseProgramText(spec, f)
		if !c.isStored {
			c.refuseFailureBehindCleanup(spec, f)
		}
		if !c.assumesHeader {
			c.refuseUncertainHeaders(spec, f)
		}
	}
}

// rules validates the spec, and records each violation at its place in the file.
func (c checker) rules(spec *task.Spec, f *file) {
	stages := slices.Concat(f.stages, f.listings)
	validate.Each(spec, c.now, func(v validate.Violation) {
		if c.diags.dropsNext() {
			return
		}
		scope := f.top
		if v.Stage >= 0 {
			scope = stages[v.Stage]
		}
		paths := task.Map(v.Fields, func(field string) string { return c.places.owner(scope, field) })
		// An error that follows from an earlier one would mislead, as "parallelism is more than shards" does if shards is misspelled.
		if !slices.ContainsFunc(paths, c.diags.blamed) {
			c.record(v, paths)
		}
	})
}

// record adds a violation at the best of the key paths that it involves. A key from --set is best, because the file may be right without
// the flag. Next is the first key that the file has, and then the nearest key around the first path.
func (c checker) record(v validate.Violation, paths []string) {
	written := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return c.places[path] == nil })
	for _, path := range written {
		if flag, isSet := c.diags.flagOf(path); isSet {
			c.diags.refuseFlag(flag, v.Message(), v.Suggestion)
			c.diags.blame(path)
			return
		}
	}
	if v.IsLimit && c.diags.fromFlags { // only the message is shown
		v.Fault += ". To stay within the limit, " + v.Suggestion
	}
	if len(written) > 0 && v.List != "" {
		c.diags.refuseEntry(c.places[written[0]], written[0], v.List, v.Fault, v.Suggestion)
		return
	}
	if len(written) > 0 {
		c.diags.refuse(written[0], v.Message(), v.Suggestion)
		return
	}
	missing := paths[0]
	for outer := parent(missing); outer != ""; outer = parent(outer) {
		if n := c.places[outer]; n != nil {
			c.diags.addAt(n, missing, v.Message(), v.Suggestion)
			return
		}
	}
	c.diags.whole(missing, v.Message(), v.Suggestion)
}

// refuseProgramText records an error for each command that would refuse a value when its task starts, because the value would become a part
// of a program.
func (c checker) refuseProgramText(spec *task.Spec, f *file) {
	for i, s := range f.stages {
		st, vars := &spec.Stages[i], task.ParamVars(spec.Params)
		if len(vars) == 0 || len(st.Command) == 0 {
			continue
		}
		for _, kv := range st.Env {
			kv.Value, _ = task.ExpandVars(kv.Value, task.MaxArgument, task.Lookup(vars))
			vars = append(vars, kv)
		}
		vars = append(vars, task.KV{Name: "HOME", Value: "/"}) // for a leading ~/
		_, err := (&shell.Command{Words: st.Command, Env: st.Env, Lookup: task.Lookup(vars)}).Expand()
		if bad, is := errors.AsType[*shell.UnsafeError](err); is {
			c.diags.refuse(join(s.path, "command"), fmt.Sprintf("the value %s would become program text for %s", names.Quote(bad.Value), bad.Program),
				"let the program read the variable from its environment")
		}
	}
}
