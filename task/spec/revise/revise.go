package revise

import (
	"cmp"
	"io/fs"
	"maps"
	"reflect"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/adopt"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// Change says what becomes different in a schedule.
type Change struct {
	Text string            // the new job file; "" keeps the stored one
	Set  map[string]string // as from jobfile.ParseSet
	On   string            // the machine for all stages; "" keeps the placement

	TimesFrom jobfile.TimesFrom
}

// Apply returns a schedule with a change. It does not modify stored.
func Apply(stored *task.Spec, c Change) (*task.Spec, error) {
	stored = adopt.Spec(stored)
	file := origin.Of(stored).File()
	if file == "" {
		return withoutJobFile(stored, c)
	}
	text := cmp.Or(c.Text, file)
	set, err := c.keys(text)
	if err != nil {
		return nil, err
	}
	options := jobfile.Options{Set: keptVariables(stored, file), TimesFrom: c.TimesFrom}
	before, diags := load(stored, file, options)
	if len(diags) > 0 { // what an earlier release has accepted must not prevent an edit
		options.IsStored = true
		before, diags = load(stored, file, options)
	}
	if len(diags) > 0 {
		return nil, task.NewProblem(task.ErrConflict, "the job file of "+stored.Name+" cannot be read without its folder: "+diags[0].Message+".", submitAgain)
	}
	options.Set = keptVariables(stored, text)
	maps.Copy(options.Set, set)
	after, diags := load(withoutReplacedSecrets(stored, text), text, options)
	if len(diags) > 0 {
		return nil, invalid(diags)
	}
	if err := checkChange(before, after); err != nil {
		return nil, err
	}
	return merged(stored, before, after), nil
}

var submitAgain = "Submit the job file again, in its folder: " + paste.Command("lanjobs submit FILE")

const requireKey = "placement.require"

// keys returns the change as values of --set for a job file.
func (c Change) keys(text string) (map[string]string, error) {
	if c.On == "" {
		return c.Set, nil
	}
	lists := jobfile.WrittenLists(text, requireKey)
	if lists[requireKey] == nil {
		lists[requireKey] = []string{}
	}
	set := map[string]string{}
	for key, conditions := range lists {
		conditions = append(slices.DeleteFunc(conditions, NamesMachine), "node="+c.On)
		quoted := task.Map(conditions, func(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" })
		set[key] = "[" + strings.Join(quoted, ", ") + "]"
	}
	for key, value := range c.Set {
		if strings.HasSuffix(key, requireKey) {
			return nil, task.NewProblem(task.ErrInvalid, "--set "+key+" and --on cannot be used together.", "Add node="+c.On+" to that list instead.")
		}
		set[key] = value
	}
	return set, nil
}

// NamesMachine reports whether a condition of placement.require chooses machines by their names.
func NamesMachine(condition string) bool {
	r, isValid := validate.ParseRequirement(condition)
	return isValid && r.Label == "node"
}

// keptVariables returns the variables that a schedule got from --set, except those to which a new job file gives a new value.
func keptVariables(stored *task.Spec, text string) map[string]string {
	was, is := jobfile.WrittenEnv(origin.Of(stored).File()), jobfile.WrittenEnv(text)
	set := map[string]string{}
	for _, kv := range origin.Of(stored).Variables() {
		now := jobfile.WrittenValues(is, kv.Name)
		hasNewValue := len(now) > 0 && !slices.Equal(now, jobfile.WrittenValues(was, kv.Name))
		if !hasNewValue {
			set["env."+kv.Name] = kv.Value
		}
	}
	return set
}

// withoutReplacedSecrets returns a schedule that no longer passes on the secret parameters to which a new job file gives a new default. An
// editor does not show their values, so that is the way to change one there.
func withoutReplacedSecrets(stored *task.Spec, text string) *task.Spec {
	out := *stored
	out.Params = slices.Clone(stored.Params)
	for i, p := range out.Params {
		if p.Given && origin.IsSecretParam(p) {
			written := defaultIn(text, p.Name)
			out.Params[i].Given = written == "" || written == defaultIn(origin.Of(stored).File(), p.Name)
		}
	}
	return &out
}

// defaultIn returns the default that a job file has for a parameter, or "".
func defaultIn(file, name string) string {
	for _, p := range jobfile.ParamDefs([]byte(file)) {
		if p.Name == name {
			return p.Default
		}
	}
	return ""
}

// folder stands for the folder of the job file, which is not known.
const folder = "/stored-files"

// load reads a job file in a folder that has only the files of the stored schedule.
func load(stored *task.Spec, text string, o jobfile.Options) (*task.Spec, []task.Diagnostic) {
	o.Dir = folder
	o.FS = func(string) fs.FS { return emptyFolder{} }
	o.Posted = true
	o.SkipsSameFiles = true
	o.Earlier = func(string) *task.Spec { return stored }
	return jobfile.Load(stored.Name, []byte(text), o)
}

// emptyFolder is an fs.FS without files.
type emptyFolder struct{}

func (emptyFolder) Open(name string) (fs.File, error) {
	return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
}

// ReadDir implements fs.ReadDirFS.
func (f emptyFolder) ReadDir(name string) ([]fs.DirEntry, error) {
	if name == "." {
		return nil, nil
	}
	_, err := f.Open(name)
	return nil, err
}

func invalid(diags []task.Diagnostic) error {
	for i, d := range diags {
		if strings.Contains(d.Suggestion, folder) {
			diags[i].Suggestion = "an edit has only the files that the schedule has. " + submitAgain
		}
	}
	p := task.NewProblem(task.ErrInvalid, diags[0].Message, diags[0].Suggestion)
	p.Diagnostics = diags
	return p
}

// checkChange refuses what an edit cannot do.
func checkChange(before, after *task.Spec) error {
	switch {
	case after.Name != before.Name:
		return Renamed(before.Name, after.Name)
	case after.Schedule == nil:
		return task.NewProblem(task.ErrInvalid, "the job file has no key schedule any more.", "To remove the schedule: "+paste.Command("lanjobs schedule rm %s", before.Name))
	}
	for _, key := range []string{"placement.same_files", "placement.prefer_same_files"} {
		if !maps.EqualFunc(jobfile.WrittenLists(origin.Of(before).File(), key), jobfile.WrittenLists(origin.Of(after).File(), key), slices.Equal) {
			return task.NewProblem(task.ErrInvalid, "an edit cannot change "+key+", because it reads no files.", submitAgain)
		}
	}
	return nil
}

// Renamed returns the error for an edit that changes the name of a schedule.
func Renamed(from, to string) error {
	return task.NewProblem(task.ErrInvalid, "an edit cannot rename "+from+" to "+names.Quote(to)+".", "Make a schedule with the new name, and type: "+paste.Command("lanjobs schedule rm %s", from))
}

// merged returns stored with the differences between before and after.
func merged(stored, before, after *task.Spec) *task.Spec {
	out := withDifferences(*stored, *before, *after)
	out.Stages = task.Map(after.Stages, func(st task.StageSpec) task.StageSpec {
		inStored, inBefore := stored.Stage(st.Name), before.Stage(st.Name)
		if inStored < 0 || inBefore < 0 {
			return st
		}
		return withDifferences(stored.Stages[inStored], before.Stages[inBefore], st)
	})
	return &out
}

// withDifferences returns the struct stored, with each field from after that differs from before.
func withDifferences[T task.Spec | task.StageSpec](stored, before, after T) T {
	out := reflect.ValueOf(&stored).Elem()
	was, is := reflect.ValueOf(before), reflect.ValueOf(after)
	for i := range out.NumField() {
		if !reflect.DeepEqual(was.Field(i).Interface(), is.Field(i).Interface()) {
			out.Field(i).Set(is.Field(i))
		}
	}
	return stored
}
