package request

import (
	"maps"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/revise"
	"lanjobs/task/spec/runline"
)

// ParseCommandLine parses the command line that a schedule displays, which must have --schedule. hidden has the values of --set that the
// display leaves out, by key.
func ParseCommandLine(text string, hidden map[string]string, env Environment) (*Request, error) {
	words, err := runline.Split(text)
	if err != nil {
		return nil, usage("%v", err)
	}
	start := strings.Fields(commandPath)
	if len(words) < len(start) || !slices.Equal(words[:len(start)], start) {
		return nil, usage("the line must begin with: %s", commandPath)
	}
	sorted, _, err := definition().Sort(words[len(start):])
	if err != nil {
		return nil, usage("%v", err)
	}
	inv := parseInvocation(sorted, env)
	for i, f := range inv.flags {
		value, isStored := hidden[f.Value]
		if f.Name == "set" && isStored {
			inv.flags[i] = setFlag(f.Value, value)
		}
	}
	r, err := parseStored(formatArgs(inv.flags, inv.operands), env)
	if err == nil && r.Schedule == nil {
		return nil, usage("the line has no --schedule. Add it again.")
	}
	return r, err
}

// parseStored is Parse for the arguments of an existing schedule. No schedule stores --header, so it is assumed unless --no-header is
// given.
func parseStored(args []string, env Environment) (*Request, error) {
	env.IsStored = true
	r, err := Parse(args, env)
	if err != nil {
		return nil, err
	}
	r.List.HasHeader = r.List.Repeat == EachRow && !r.List.Table.NoHeader
	return r, nil
}

// Change describes an edit of a schedule's command line. Empty fields change nothing.
type Change struct {
	When, On, Name string
	Set            map[string]string
	Workdir        string
}

// With returns a new request with the change applied. c.On also removes --here, --all and the conditions of --require that name a machine.
// r must come from a schedule.
func (r *Request) With(c Change) (*Request, error) {
	flags := r.invocation.resolvedFlags()
	if c.On != "" {
		flags = withoutMachines(flags)
	}
	flags = withSet(flags, r.invocation.set, c.Set)
	for _, f := range []task.KV{{Name: "schedule", Value: c.When}, {Name: "on", Value: c.On}, {Name: "name", Value: c.Name}, {Name: "workdir", Value: c.Workdir}} {
		if f.Value != "" {
			flags = withFlag(flags, f)
		}
	}
	return parseStored(formatArgs(flags, r.invocation.operands), r.invocation.env)
}

// withFlag replaces the flags that control the same setting (see settingOf) with flag, or appends flag if there are none. It may overwrite
// the slice flags.
func withFlag(flags []task.KV, flag task.KV) []task.KV {
	setsTheSame := func(f task.KV) bool { return settingOf(f) == settingOf(flag) }
	at := slices.IndexFunc(flags, setsTheSame)
	if at < 0 {
		return append(flags, flag)
	}
	return slices.Insert(slices.DeleteFunc(flags, setsTheSame), at, flag)
}

// settingOf returns a key for the setting that a flag controls. It is the same for --workdir and --set workdir.
func settingOf(f task.KV) string {
	key := setKey(f)
	switch {
	case key == "":
		return f.Name
	case flagByKey[key] != "" && key != "name":
		return flagByKey[key]
	}
	return "set " + key
}

// withSet returns flags with the --set values of updates merged in. earlier has the --set values that flags has now. A map in earlier loses
// only the entries that updates sets again.
func withSet(flags []task.KV, earlier, updates map[string]string) []task.KV {
	set := jobfile.Remaining(earlier, updates)
	maps.Copy(set, updates)
	flags = slices.DeleteFunc(flags, func(f task.KV) bool {
		_, stays := set[setKey(f)]
		return f.Name == "set" && !stays
	})
	for _, key := range slices.Sorted(maps.Keys(set)) {
		flags = withFlag(flags, setFlag(key, set[key]))
	}
	return flags
}

// withoutMachines removes --here, --all and the conditions of --require that name a machine.
func withoutMachines(flags []task.KV) (rest []task.KV) {
	for _, f := range flags {
		if f.Name == "require" {
			f.Value = strings.Join(slices.DeleteFunc(command.SplitOutsideParens(f.Value), revise.NamesMachine), ",")
		}
		isEmptied := f.Name == "require" && f.Value == ""
		if f.Name != "here" && f.Name != "all" && !isEmptied {
			rest = append(rest, f)
		}
	}
	return rest
}

// HasSameRuns reports whether two requests differ at most in the times and names of their schedules. If so, an edit can keep the job that
// the schedule stores.
func (r *Request) HasSameRuns(other *Request) bool {
	return slices.Equal(r.runFlags(""), other.runFlags("")) && slices.Equal(r.invocation.operands, other.invocation.operands)
}

// HasOperandsOf reports whether shown, the command line of a schedule, ends with the operands of r: its command, or its job file and
// parameters. Flags are not compared.
func (r *Request) HasOperandsOf(shown string) bool {
	return strings.HasSuffix(shown, " "+runline.Join(r.invocation.operands))
}
