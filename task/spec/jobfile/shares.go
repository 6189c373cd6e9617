package jobfile

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/names"
)

// MaxPath bounds a path or variable while its variables are replaced.
const MaxPath = 4096

// resolver returns a function that expands ${NAME} in a string, using env and the machine lookup function. Unknown variables stay unexpanded.
func resolver(env []task.KV, machine func(string) (string, bool)) func(string) string {
	values := map[string]string{}
	resolve := func(text string) string {
		// An escaped ${ stays escaped, so that it is not taken for a variable later.
		text, _ = task.ExpandVars(strings.ReplaceAll(text, "$${", "$$${"), MaxPath, func(name string) (string, bool) {
			if value, ok := values[name]; ok || machine == nil {
				return value, ok
			}
			return machine(name)
		})
		return text
	}
	for _, kv := range env {
		values[kv.Name] = resolve(kv.Value)
	}
	return resolve
}

// MachineVars returns the variables in text that must come from a machine's env.* labels, because tasks do not get them by default.
func MachineVars(text string) []string {
	return slices.DeleteFunc(task.VarsIn(text), func(name string) bool {
		usual := func(other string) bool { return strings.EqualFold(name, other) }
		return validate.BadMachineVariable(name, "") != "" || slices.ContainsFunc(append(task.PassedOn("windows"), "LANG", "PWD", "PYTHONUNBUFFERED"), usual)
	})
}

// needMachineVars restricts a stage to machines that define the variables which it uses. If the workdir uses such a variable, the stage also
// waits until that folder is mounted.
func needMachineVars(st *task.StageSpec) {
	if !slices.ContainsFunc(slices.Concat(st.EnvFiles, st.Paths, st.Command, []string{st.Workdir}), hasVars) {
		return
	}
	resolve := resolver(st.Env, nil)
	dir, _, perShard := strings.Cut(st.Workdir, "${LANJOBS")
	if perShard { // require only the parent folder, or one shard's missing folder would block all shards on the machine
		dir = dir[:max(strings.LastIndexAny(dir, `/\`), 0)]
	}
	if len(MachineVars(resolve(dir))) > 0 && !slices.Contains(st.Paths, dir) {
		st.Paths = append(st.Paths, dir)
	}
	texts := st.EnvFiles
	if len(texts) == 0 { // env files may define any variable, so if there are some, check only the variables in their paths
		texts = append(slices.Clone(st.Paths), st.Workdir)
		for _, arg := range st.Command {
			// Ignore a ${…} that is in lower case or follows a space. It is usually a script's own variable, as in sh -c 'echo
			// ${i}'.
			word, _, _ := strings.Cut(arg, " ")
			if used := strings.Join(task.VarsIn(word), ""); used == strings.ToUpper(used) {
				texts = append(texts, word)
			}
		}
	}
	known := map[string]bool{}
	for _, r := range st.Require {
		known[r.String()] = true
	}
	for _, text := range texts {
		for _, name := range MachineVars(resolve(text)) {
			if label := task.VarLabel + name; !known[label] {
				known[label] = true
				st.Require = append(st.Require, task.Requirement{Label: label, Op: task.OpExists})
			}
		}
	}
}

func hasVars(text string) bool { return strings.Contains(text, "${") }

// ListOutput is the name of the task output in which `lanjobs task files` passes a list of file names to the next stage.
const ListOutput = "files"

// sharedFiles lists the files that match shards.files in the stage's workdir. If they cannot be listed now, because the job has a schedule
// or this machine does not know the folder, it returns nil. Then addListings adds a stage that lists them when the job runs.
func (b *shardBuilder) sharedFiles(s *scope, st *task.StageSpec, patterns []string) []string {
	dir := st.Workdir
	if hasVars(dir) && b.places["schedule"] == nil && len(st.EnvFiles) == 0 {
		dir = resolver(st.Env, b.o.MachineVar)(dir)
	}
	dir, isKnown := task.Literal(dir)
	path := join(s.path, "shards.files")
	switch {
	case !isKnown && strings.Contains(dir, "${LANJOBS"):
		b.diags.refuse(path, "shards.files cannot be listed, because workdir uses a variable that is set only when a task runs", "write a workdir without ${LANJOBS_…}, and cd in the script")
		return nil
	case b.places["schedule"] == nil && isKnown:
		found := b.matcher.expand(s, "shards.files", dir, patterns)
		if st.ShardKey != "" {
			found = share.Composed(found)
		}
		return noFlags(found)
	}
	for i, pattern := range patterns { // check the patterns now, so that errors do not wait until the first scheduled run
		if _, _, err := List(func(string) fs.FS { return noFiles{} }, dir, []string{pattern}); err != nil {
			entry := fmt.Sprintf("%s[%d]", path, i)
			b.diags.refuseEntry(b.diags.places[entry], entry, "shards.files", err.Error(), "")
		}
	}
	st.ShardsFrom = listingName(st.Name) + "." + ListOutput
	return nil
}

// noFlags writes ./ before each file name that a program would take for a flag.
func noFlags(files []string) []string {
	for i, name := range files {
		if strings.HasPrefix(name, "-") {
			files[i] = "./" + name
		}
	}
	return files
}

// noFiles is an empty file system.
type noFiles struct{}

func (noFiles) Open(string) (fs.File, error) { return nil, fs.ErrNotExist }

func listingName(stage string) string { return names.Clean("list-" + stage) }

// addListings adds a stage that lists the files for each shards.files that could not be listed at submit. The new stage has the same machine
// requirements as the stage that uses the files.
func addListings(spec *task.Spec, f *file) {
	for i, s := range f.stages {
		st := &spec.Stages[i]
		patterns, _ := s.values["shards.files"].([]string)
		if len(patterns) == 0 || st.ShardsFrom != listingName(st.Name)+"."+ListOutput {
			continue
		}
		list := task.StageSpec{Name: listingName(st.Name), Needs: some(st.Needs), When: st.When, Command: []string{"lanjobs", "task", "files", "--"},
			Env: st.Env, EnvFiles: st.EnvFiles, Workdir: st.Workdir, User: st.User, Require: st.Require, Paths: some(st.Paths),
			Shards: 1, Timeout: st.Timeout, Lease: st.Lease, Retry: task.DefaultRetry(), Success: task.Success{Percent: 100}, Strict: true, GuardsFiles: true}
		for _, pattern := range withAlternatives(patterns) { // the machine may have a version that knows no lists
			list.Command = append(list.Command, strings.ReplaceAll(pattern, "${", "$${"))
		}
		// An empty directory is taken for an unmounted network share, but input folders are often empty. So for ${MEDIA}/inbox,
		// check only ${MEDIA}.
		if end := strings.Index(st.Workdir, "}/"); end >= 0 && slices.Contains(list.Paths, st.Workdir) {
			top := st.Workdir[:end+1]
			list.Paths = append(slices.DeleteFunc(list.Paths, func(p string) bool { return p == st.Workdir || p == top }), top)
		}
		st.Needs = append(st.Needs, list.Name)
		spec.Stages, f.listings = append(spec.Stages, list), append(f.listings, s)
	}
}

// List returns the files below dir that match the patterns of shards.files, sorted and without duplicates, and what the patterns leave out.
// open is like os.DirFS.
func List(open func(dir string) fs.FS, dir string, patterns []string) ([]string, []task.Omission, error) {
	disk := source{open: open}
	var out []string
	var omitted []task.Omission
	for _, p := range patterns {
		found, err := findAny(p, func(one string) (glob.Matches, error) { return disk.findItems(disk.index.Find, dir, one) })
		if err != nil {
			return nil, nil, fmt.Errorf("%s %s", names.Quote(p), reason(err))
		}
		out, omitted = append(out, found.Files...), append(omitted, found.LeftOut...)
	}
	omitted = task.StillOmitted(omitted, slices.Sorted(slices.Values(out)))
	slices.Sort(noFlags(out))
	return slices.Compact(out), omitted, nil
}
