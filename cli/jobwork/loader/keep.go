package loader

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
)

// KeepSetValues hands the values that a schedule got from --set on to the job file that replaces it. Otherwise a change of its hour would
// remove its password. It returns the keys that go back to what the file says instead: some variables, and all keys outside env.
func (l *Loader) KeepSetValues(ctx context.Context, old, spec *task.Spec) (reverted []string, err error) {
	set, file := maps.Clone(l.Set), origin.Of(spec).File()
	reverted = slices.Sorted(maps.Keys(earlierKeys(old, file, set)))
	var kept []string
	was, is := jobfile.WrittenEnv(origin.Of(old).File()), jobfile.WrittenEnv(file)
	for _, kv := range origin.Of(old).Variables() {
		key := "env." + kv.Name
		before := jobfile.WrittenValues(was, kv.Name)
		now := jobfile.WrittenValues(is, kv.Name)
		_, given := set[key]
		switch {
		case kv.Name == origin.ArgumentsVar: // it is the line that the file replaces
		case given, kv.Value == "": // --set env.NAME= is the way to remove a value
		case len(now) > 0 && !slices.Equal(before, now): // the file has a new value
		case len(now) > 0 && !jobfile.LooksSecret(kv.Name): // the file's value is a default and no stand-in for a secret
			reverted = append(reverted, key)
		default:
			set[key], kept = kv.Value, append(kept, key)
		}
	}
	if len(kept) == 0 {
		return reverted, nil
	}
	options := l.Options(ctx, spec.Dir)
	options.Set = set
	options.IsStored = true                                   // it has been checked
	options.Earlier = func(string) *task.Spec { return spec } // for its values
	again, diags := jobfile.Load(spec.Name, []byte(file), options)
	if len(diags) > 0 {
		return nil, &exit.Error{Code: exit.BadUsage, Bare: true, Detail: strings.TrimSpace(jobfile.Render(spec.Name, diags)), Cause: task.ErrInvalid}
	}
	for i := range spec.Stages { // the files of spec are sent already, so copy only what depends on variables
		st, from := &spec.Stages[i], &again.Stages[i]
		st.Env = from.Env
		st.Require = from.Require
		st.Paths = from.Paths
	}
	l.Call.Report.Note("lanjobs: %s keeps %s from an earlier --set. To remove a value: --set %s=", spec.Name, strings.Join(kept, ", "), kept[0])
	return reverted, nil
}

// KeepSet returns the values of --set for the job file that updates a job: those given now, and the earlier ones that they do not replace.
// The note names the earlier ones; it is "" if there are none.
func KeepSet(old *task.Spec, text []byte, given map[string]string) (set map[string]string, note string) {
	set = earlierKeys(old, string(text), given)
	for _, kv := range origin.Of(old).Variables() {
		if _, replaced := given["env."+kv.Name]; !replaced {
			set["env."+kv.Name] = kv.Value
		}
	}
	if kept := slices.Sorted(maps.Keys(set)); len(kept) > 0 {
		note = fmt.Sprintf("the job keeps %s from an earlier --set.", strings.Join(kept, ", "))
	}
	maps.Copy(set, given)
	return set, note
}

// earlierKeys returns the keys outside env that a job got from --set, and that neither a new job file nor new flags take care of. A file
// that show --file has printed has them already, and perhaps a person's changes to them.
func earlierKeys(old *task.Spec, text string, given map[string]string) map[string]string {
	set, inFile := origin.Of(old).SetKeys(), origin.RecordedIn(text)
	maps.DeleteFunc(set, func(key, _ string) bool {
		_, recorded := inFile[key]
		return recorded
	})
	return jobfile.Remaining(set, given)
}
