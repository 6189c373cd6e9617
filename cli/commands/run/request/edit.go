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

// ParseShown returns the request for a line that a schedule shows. hidden has the values of --set that such a line leaves out, by their keys.
func ParseShown(text string, hidden map[string]string, env Environment) (*Request, error) {
	words, err := runline.Split(text)
	if err != nil {
		return nil, usage("%v", err)
	}
	start := strings.Fields(path)
	if len(words) < len(start) || !slices.Equal(words[:len(start)], start) {
		return nil, usage("the line must begin with: %s", path)
	}
	sorted, _, err := definition().Sort(words[len(start):])
	if err != nil {
		return nil, usage("%v", err)
	}
	l := lineOf(sorted, env)
	for i, f := range l.flags {
		value, isStored := hidden[f.Value]
		if f.Name == "set" && isStored {
			l.flags[i] = setFlag(f.Value, value)
		}
	}
	r, err := parseStored(argsOf(l.flags, l.operands), env)
	if err == nil && r.Schedule == nil {
		return nil, usage("the line has no --schedule. Add it again.")
	}
	return r, err
}

// parseStored is Parse for the line of a schedule. No schedule stores --header, because its runs assume that flag.
func parseStored(args []string, env Environment) (*Request, error) {
	env.IsStored = true
	r, err := Parse(args, env)
	if err != nil {
		return nil, err
	}
	r.List.HasHeader = r.List.Repeat == EachRow && !r.List.Table.NoHeader
	return r, nil
}

// Change says what becomes different in a line. What is empty stays.
type Change struct {
	When, On, Name string
	Set            map[string]string
	Workdir        string
}

// With returns the request for a stored line with a change.
func (r *Request) With(c Change) (*Request, error) {
	flags := r.line.withValues()
	if c.On != "" {
		flags = withoutMachines(flags)
	}
	flags = withSet(flags, r.line.set, c.Set)
	for _, f := range []task.KV{{Name: "schedule", Value: c.When}, {Name: "on", Value: c.On}, {Name: "name", Value: c.Name}, {Name: "workdir", Value: c.Workdir}} {
		if f.Value != "" {
			flags = withFlag(flags, f)
		}
	}
	return parseStored(argsOf(flags, r.line.operands), r.line.env)
}

// withFlag puts a flag in the place of those that set the same, or else at the end.
func withFlag(flags []task.KV, flag task.KV) []task.KV {
	setsTheSame := func(f task.KV) bool { return subjectOf(f) == subjectOf(flag) }
	at := slices.IndexFunc(flags, setsTheSame)
	if at < 0 {
		return append(flags, flag)
	}
	return slices.Insert(slices.DeleteFunc(flags, setsTheSame), at, flag)
}

// subjectOf names what a flag sets. It is the same for --workdir and --set workdir.
func subjectOf(f task.KV) string {
	key := keyOf(f)
	switch {
	case key == "":
		return f.Name
	case flagKeys[key] != "" && key != "name":
		return flagKeys[key]
	}
	return "set " + key
}

// withSet adds values of --set to flags that have the earlier ones. Of an earlier map, only the entries that are given again go.
func withSet(flags []task.KV, earlier, given map[string]string) []task.KV {
	set := jobfile.Remaining(earlier, given)
	maps.Copy(set, given)
	flags = slices.DeleteFunc(flags, func(f task.KV) bool {
		_, stays := set[keyOf(f)]
		return f.Name == "set" && !stays
	})
	for _, key := range slices.Sorted(maps.Keys(set)) {
		flags = withFlag(flags, setFlag(key, set[key]))
	}
	return flags
}

// withoutMachines removes what chooses machines by their names. Other conditions of --require stay.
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

// HasSameRuns reports whether two lines differ at most in the times and the name of their schedules.
func (r *Request) HasSameRuns(other *Request) bool {
	return slices.Equal(r.runFlags(""), other.runFlags("")) && slices.Equal(r.line.operands, other.line.operands)
}

// IsWorkOf reports whether the line that a schedule shows has the same command or job file.
func (r *Request) IsWorkOf(shown string) bool {
	return strings.HasSuffix(shown, " "+runline.Join(r.line.operands))
}
