package rival

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
)

// LineOf returns the line of a schedule.
func LineOf(spec *task.Spec) Line {
	a := readArguments(origin.Of(spec).Arguments())
	if len(a.operands) == 0 {
		return Line{}
	}
	launcher := &spec.Stages[0]
	dir, _ := task.Literal(launcher.Workdir) // lanjobs run has written it without variables
	var l Line
	switch {
	case a.operands[0] == recipe.VideoName:
		l = a.videoLine(folder(dir))
	case a.operands[0] == "--" && a.last("sync") == "true":
		l = a.commandLine(folder(dir))
	}
	l.place = append(task.Map(launcher.Require, task.Requirement.String), dir)
	return l
}

// arguments are those of origin.Origin.Arguments.
type arguments struct {
	flags    map[string][]string
	set      map[string]string
	operands []string
}

func readArguments(words []string) arguments {
	a := arguments{flags: map[string][]string{}, set: map[string]string{}}
	for i, word := range words {
		flag, isFlag := strings.CutPrefix(word, "--")
		if !isFlag || flag == "" {
			a.operands = words[i:]
			break
		}
		name, value, _ := strings.Cut(flag, "=")
		a.flags[name] = append(a.flags[name], value)
	}
	for _, entry := range a.flags["set"] {
		key, value, _ := strings.Cut(entry, "=")
		a.set[key] = value
	}
	return a
}

func (a arguments) last(flag string) string {
	values := a.flags[flag]
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

// values returns the values of the given flags, and of the matching keys of --set.
func (a arguments) values(flags ...string) (all []string) {
	for _, flag := range flags {
		all = append(all, a.flags[flag]...)
		value, isSet := a.set[strings.ReplaceAll(flag, "-", "_")]
		if isSet {
			all = append(all, value)
		}
	}
	return all
}

// resultsAt returns the names of some results, with the folder of --into.
func (a arguments) resultsAt(dir folder, typed ...string) []string {
	return dir.names(task.Map(typed, func(name string) string { return path.Join(a.last("into"), dir.name(name)) }))
}

// commandLine returns the line of a command. Its work has what transfer.SpecHash counts: limits and machines do not change a result.
func (a arguments) commandLine(dir folder) Line {
	var sources []string
	for _, pattern := range a.values("each", "lines", "csv", "shards.files", "shards.lines", "shards.csv") {
		sources = append(sources, glob.Alternatives(pattern)...)
	}
	work := slices.Concat(a.operands, dir.names(a.values("files")))
	for _, setting := range []string{"setup", "shell", "image", "image-args", "workdir", "env-files", "env"} {
		work = append(work, setting+"="+strings.Join(a.values(setting), ","))
	}
	for _, key := range slices.Sorted(maps.Keys(a.set)) {
		if strings.HasPrefix(key, "env.") {
			work = append(work, key+"="+a.set[key])
		}
	}
	return Line{results: a.resultsAt(dir, a.values("results", "optional-results")...), sources: dir.names(sources), work: work}
}

// videoLine returns the line of the recipe video. A folder of videos needs no --sync.
func (a arguments) videoLine(dir folder) Line {
	values := map[string]string{}
	for _, word := range a.operands[1:] {
		name, value, isPair := strings.Cut(word, "=")
		if !isPair {
			name, value = recipe.Input, word
		}
		values[name] = value
	}
	input := dir.name(values[recipe.Input])
	output := cmp.Or(values[recipe.Output], recipe.DefaultOutput(path.Join(string(dir), input)))
	return Line{
		results:       a.resultsAt(dir, output),
		sources:       []string{path.Join(glob.Escape(input), "**")},
		work:          []string{recipe.LookOf(values)},
		hasExclusions: values[recipe.Exclude] != "",
	}
}
