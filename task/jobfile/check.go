package jobfile

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/shell"
	"lanjobs/task/text/names"
	"lanjobs/task/validate"
)

// checker finds the errors of a finished spec, and their places in the job file.
type checker struct {
	diags  *diagnostics
	places keyPlaces
	folder *jobFolder
	now    time.Time
}

func (c checker) check(spec *task.Spec, f *file) {
	c.rules(spec, f)
	if c.diags.count() == 0 {
		c.refuseClashes(spec, f)
		c.refuseProgramText(spec, f)
	}
}

// rules validates the spec and locates each error in the file. It omits errors that follow from earlier ones. For example, if shards is
// misspelled, "parallelism is more than shards" would mislead.
func (c checker) rules(spec *task.Spec, f *file) {
	stages := slices.Concat(f.stages, f.listings)
	validate.Each(spec, c.now, func(r validate.Violation) {
		if c.diags.dropsNext() {
			return
		}
		scope := f.top
		if r.Stage >= 0 {
			scope = stages[r.Stage]
		}
		for _, field := range r.Fields {
			if c.diags.blamed(c.places.owner(scope, field)) {
				return
			}
		}
		written := slices.DeleteFunc(task.Map(r.Fields, func(field string) string { return c.places.owner(scope, field) }), func(path string) bool { return c.places[path] == nil })
		if len(written) > 0 {
			path := written[max(slices.IndexFunc(written, c.diags.comesFromSet), 0)] // the file may be right without the flag
			if flag, is := c.diags.flagOf(path); is {
				c.diags.refuseFlag(flag, r.Message, r.Suggestion)
				c.diags.blame(path)
			} else {
				c.diags.refuse(path, r.Message, r.Suggestion)
			}
			return
		}
		path := c.places.owner(scope, r.Fields[0])
		for p := parent(path); p != ""; p = parent(p) {
			if n := c.places[p]; n != nil {
				c.diags.addAt(n, path, r.Message, r.Suggestion)
				return
			}
		}
		c.diags.whole(path, r.Message, r.Suggestion)
	})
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
