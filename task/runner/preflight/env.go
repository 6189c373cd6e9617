package preflight

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/runner/users"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/spec/shell"
	"lanjobs/task/system/mswin"
)

// The environment of a command is built in this order. Later values replace earlier ones:
//
//  1. PATH HOME USER LOGNAME SHELL LANG TMPDIR TZ of the node, or from the user database if they are not set there.
//     On Windows also what programs need to start at all (see task.PassedOn). The command gets nothing else of the node's environment.
//     PATH always has the folders of DefaultPath, and on Windows those of the registry.
//     PYTHONUNBUFFERED is 1, so that the output of Python scripts is seen at once.
//     LANG always names UTF-8: C.UTF-8 (en_US.UTF-8 on macOS) unless the node's own does.
//     If the stage sets resources.cpu, threadVars tell libraries that number.
//     Then the machine variables (labels env.NAME).
//  2. env_files: KEY=value lines of files on this machine, in the given order
//  3. env of the job file, in the given order; ${NAME} is replaced by the value set so far
//  4. LANJOBS=1 and LANJOBS_…, which are set, some to "". A strict stage lacks those of a missing item or range (strictEnviron)
//
// A leading ~/ in a machine variable, an env file or env stands for the home folder (shell.ExpandHome).
//
// A folder with this version of `lanjobs` then goes to the front of PATH, for `lanjobs task …`. PWD is the working directory.
//
// Variables that refer to each other several times can grow to gigabytes in a dozen lines. So each value and the whole environment are
// limited to the sizes that operating systems pass to a program.
const (
	maxText  = 128 << 10 // maximum size of one variable or argument, as on Linux
	maxTexts = 2 << 20   // maximum size of the whole environment, and of all arguments
)

// vars is an environment that is being built. Names ignore case on Windows.
type vars struct {
	index map[string]int
	list  []task.KV
	size  int // bytes of all names and values

	ofFiles []task.KV // all values of env files, also those that were replaced
}

func (v *vars) set(name, value string) {
	if i, ok := v.index[varKey(name)]; ok {
		v.size += len(value) - len(v.list[i].Value)
		v.list[i].Value = value
		return
	}
	v.index[varKey(name)] = len(v.list)
	v.list = append(v.list, task.KV{Name: name, Value: value})
	v.size += len(name) + len(value)
}

func (v *vars) setAll(list []task.KV) {
	for _, kv := range list {
		v.set(kv.Name, kv.Value)
	}
}

// define sets a variable to text, after replacing a leading ~/ and each ${NAME} in it.
func (v *vars) define(name, text string) error {
	value, err := v.expand(text)
	if err != nil {
		return fmt.Errorf("variable %s %w", name, err)
	}
	if !shell.BeginsAtHome(text) { // a ~/ that ${NAME} has inserted is data, such as the name of a file
		v.set(name, value)
	} else if err := v.setWithHome(name, value); err != nil {
		return err
	}
	return v.checkSize("variable " + name)
}

// checkSize returns an error if the environment is too large. last names the variable or file that was just added.
func (v *vars) checkSize(last string) error {
	if v.size > maxTexts {
		return fmt.Errorf("%s makes the environment larger than %d MiB, which is too much to pass to a program", last, maxTexts>>20)
	}
	return nil
}

func (v *vars) get(name string) (string, bool) {
	i, ok := v.index[varKey(name)]
	if !ok {
		return "", false
	}
	return v.list[i].Value, true
}

// secrets returns the values of the env files, and those of a stage's env that lanjobs must not quote, as the command gets them.
func (v *vars) secrets(env []task.KV) []task.KV {
	env = slices.DeleteFunc(slices.Clone(env), recipe.IsOwnVariable)
	return slices.Concat(v.ofFiles, origin.MaskedVariables(task.Map(env, v.current)))
}

// current returns a variable with the value that it has now.
func (v *vars) current(kv task.KV) task.KV {
	kv.Value, _ = v.get(kv.Name)
	return kv
}

func (v *vars) environ() []string {
	out := make([]string, len(v.list))
	for i, kv := range v.list {
		out[i] = kv.Name + "=" + kv.Value
	}
	return out
}

func varKey(name string) string {
	if runtime.GOOS == "windows" {
		return strings.ToUpper(name)
	}
	return name
}

// expand replaces ${NAME} where NAME is set. It leaves everything else as it is, for the shell or program that reads the text: a lone $,
// $NAME, $(…) and names that are not set. Inserted values are not expanded again.
func (v *vars) expand(s string) (string, error) {
	text, fits := task.ExpandVars(s, maxText, v.get)
	if !fits {
		return "", fmt.Errorf("is too long: it has more than %d KiB, which is too much to pass to a program", maxText>>10)
	}
	return text, nil
}

// withEnvFiles builds the environment including the stage's env files. Variables in their paths are looked up in the given environment.
func (s *Request) withEnvFiles(without *vars) (*vars, error) {
	var paths []string
	for _, written := range s.Stage.EnvFiles {
		path, err := without.expand(written)
		if err != nil {
			return nil, fmt.Errorf("env file %s %w", written, err)
		}
		paths = append(paths, path)
	}
	return s.environment(paths)
}

func (s *Request) environment(envFiles []string) (*vars, error) {
	v := &vars{index: make(map[string]int, 48), list: make([]task.KV, 0, 48)}
	v.setAll(threadVars(s.Stage.Resources))
	for _, kv := range s.Base {
		if err := v.setWithHome(kv.Name, kv.Value); err != nil {
			return nil, err
		}
	}
	for _, path := range envFiles {
		data, err := s.readEnvFile(path)
		if err != nil {
			return nil, err
		}
		if err := v.addFile(path, data); err != nil {
			return nil, err
		}
	}
	own := slices.Concat(s.Own, ItemVars(&s.Stage, s.Item))
	v.setAll(own) // the job's env may refer to the LANJOBS variables
	for _, kv := range s.Stage.Env {
		if err := v.define(kv.Name, kv.Value); err != nil {
			return nil, err
		}
	}
	v.setAll(own) // the job's env must not change the LANJOBS variables
	if path, _ := v.get("PATH"); s.Commands != "" {
		v.set("PATH", firstInPath(s.Commands, path))
	}
	return v, nil
}

func firstInPath(dir, path string) string {
	sep := string(os.PathListSeparator)
	if path == dir || strings.HasPrefix(path, dir+sep) {
		return path
	}
	return strings.TrimSuffix(dir+sep+path, sep)
}

// BaseEnv returns the environment variables that all tasks inherit from the node. Service managers start the node with almost no variables,
// so missing values come from the user database.
func BaseEnv(getenv func(string) string) []task.KV {
	var out []task.KV
	add := func(name, value string) {
		if value != "" {
			out = append(out, task.KV{Name: name, Value: value})
		}
	}
	fallback := map[string]string{"TMPDIR": os.TempDir()}
	if u, err := users.Current(); err == nil {
		fallback["HOME"] = u.HomeDir
		fallback["USER"] = u.Username
		fallback["LOGNAME"] = u.Username
	}
	for _, name := range task.PassedOn(runtime.GOOS) {
		value := getenv(name)
		if value == "" && runtime.GOOS != "windows" {
			value = fallback[name]
		}
		if name == "PATH" {
			value = withFolders(value, DefaultPath(runtime.GOOS))
		}
		add(name, value)
	}
	if runtime.GOOS != "windows" {
		add("LANG", utf8Locale(getenv("LANG")))
	} else {
		add("PYTHONIOENCODING", "utf-8") // into a pipe Python would print in the old code page, and fail at a letter that it lacks
	}
	add("PYTHONUNBUFFERED", "1")
	return out
}

func utf8Locale(lang string) string {
	if upper := strings.ToUpper(lang); strings.HasSuffix(upper, "UTF-8") || strings.HasSuffix(upper, "UTF8") {
		return lang
	}
	if runtime.GOOS == "darwin" {
		return "en_US.UTF-8"
	}
	return "C.UTF-8"
}

// DefaultPath returns a PATH with all standard program folders of a system, or "" on Windows, whose registry has them. Service
// managers put only some of these folders in PATH, so lanjobs adds the rest.
func DefaultPath(goos string) string {
	switch goos {
	case "windows":
		return ""
	case "darwin":
		return "/opt/homebrew/bin:/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin"
	}
	return "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin"
}

// JobPath returns the PATH of commands on this machine before a job changes it.
func JobPath() string {
	return mswin.This.WithInstalled(withFolders(os.Getenv("PATH"), DefaultPath(runtime.GOOS)))
}

// WithInstalled returns the variables of BaseEnv for a task that starts now. On Windows, a program that was installed after the node's start
// has a folder of its own.
func WithInstalled(base []task.KV) []task.KV {
	i := slices.IndexFunc(base, func(kv task.KV) bool { return kv.Name == "PATH" })
	if mswin.This == nil || i < 0 {
		return base
	}
	now := slices.Clone(base)
	now[i].Value = mswin.This.WithInstalled(base[i].Value)
	return now
}

// withFolders appends folders to a PATH, unless it already has them.
func withFolders(path, more string) string {
	list := filepath.SplitList(path)
	for _, dir := range filepath.SplitList(more) {
		if !slices.Contains(list, dir) {
			list = append(list, dir)
		}
	}
	return strings.Join(list, string(os.PathListSeparator))
}

// TaskVars returns the environment variables that tell a task about itself; `lanjobs help tasks` describes them. It returns all
// of them, some with the value "". ItemVars returns the LANJOBS_ITEM variables separately.
func TaskVars(i *taskclient.TaskInfo, p files.Paths, url, secret string) []task.KV {
	start := ""
	end := ""
	last := ""
	if r := i.Range; r != nil {
		start, end = strconv.FormatInt(r.Start, 10), strconv.FormatInt(r.End, 10) // end is exclusive
		last = strconv.FormatInt(r.End-1, 10)
	}
	out := make([]task.KV, 0, 24)
	for _, v := range [][2]string{
		{"LANJOBS", "1"},
		{"LANJOBS_JOB_ID", string(i.JobID)},
		{"LANJOBS_JOB_NAME", i.JobName},
		{"LANJOBS_STAGE", i.Stage},
		{"LANJOBS_SHARD", strconv.Itoa(i.Shard)},
		{"LANJOBS_SHARDS", strconv.Itoa(i.Shards)},
		{"LANJOBS_RANGE_START", start},
		{"LANJOBS_RANGE_END", end},
		{"LANJOBS_RANGE_LAST", last},
		{"LANJOBS_ATTEMPT", strconv.Itoa(i.Attempt)},
		{"LANJOBS_EXECUTION_ID", string(i.ExecutionID)},
		{"LANJOBS_FENCE", strconv.FormatUint(uint64(i.Fence), 10)},
		{"LANJOBS_NODE", i.Node},
		{"LANJOBS_QUEUE", i.Queue},
		{"LANJOBS_SCHEDULED_FOR", i.ScheduledFor},
		{"LANJOBS_AFTER_JOB_ID", string(i.AfterJobID)},
		{files.MarkName, p.Dir},
		{"LANJOBS_CHECKPOINT", p.Checkpoint},
		{"LANJOBS_OUTPUT", p.Output},
		{"LANJOBS_STOP", p.Stop},
	} {
		out = append(out, task.KV{Name: v[0], Value: v[1]})
	}
	if runtime.GOOS == "windows" {
		return append(out, task.KV{Name: "LANJOBS_URL", Value: url}, task.KV{Name: "LANJOBS_TOKEN", Value: secret})
	}
	return append(out, task.KV{Name: "LANJOBS_SOCKET", Value: p.Socket})
}

// ItemVars returns LANJOBS_ITEM and related variables, which tell a task the file, list entry or row that it processes.
func ItemVars(stage *task.StageSpec, item string) []task.KV {
	return stage.ItemVars(item, "/"+string(filepath.Separator))
}
