package transfer

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/spec/shell"
)

// SpecHash hashes everything that a job's results depend on besides its items: the fields selected by task.ForSync. Manifests store the
// hash, so the hashed text must keep its order, and a new field must add nothing while it is unset. sumOf returns the checksum of a sent
// file.
func SpecHash(spec *task.Spec, sumOf func(task.File) task.Sum) string {
	var text strings.Builder
	add := func(kind string, values ...string) { fmt.Fprintf(&text, "%s %q\n", kind, values) }
	what := spec.Only(task.ForSync)
	files := slices.Clone(what.Files)
	for _, p := range what.Params {
		add("param", p.Name, p.Value)
	}
	for _, st := range what.Stages {
		add("stage", st.Run, st.Shell, st.Setup, st.Image, st.Workdir, st.FilesFrom)
		if len(st.MoreFilesFrom) > 0 {
			add("files_from", st.MoreFilesFrom...)
		}
		add("command", shell.AsWritten(st.Command)...)
		if st.ItemIsStdin {
			add("stdin")
		}
		add("image_args", st.ImageArgs...)
		add("env_files", st.EnvFiles...)
		add("results", st.Results...)
		for _, kv := range st.Env {
			if !listed.Has([]task.KV{kv}) {
				add("env", kv.Name, kv.Value)
			}
		}
		files = append(files, st.Files...)
	}
	for _, file := range files {
		if !spec.Incidental[file.Name] { // version 0.7.0 has not sent it
			add("file", file.Name, string(sumOf(file)))
		}
	}
	return syncer.Digest(text.String())
}

// WorkHash hashes what a job does, so that two invocations can be compared, such as one with --sync and one without. Unlike SpecHash, it
// ignores the result patterns and what --files . picks up by accident: the item list, earlier results and reports, and the empty file of a
// > redirection.
func WorkHash(spec *task.Spec, sumOf func(task.File) task.Sum) string {
	if look, isVideo := recipe.LookOfJob(spec); isVideo {
		return syncer.Digest(look)
	}
	var patterns []string
	var commands strings.Builder
	for _, st := range spec.Stages {
		patterns = slices.Concat(patterns, st.Results, st.Reports)
		commands.WriteString(st.Run)
		commands.WriteString(strings.Join(st.Command, " "))
	}
	list := origin.ListIn(origin.Of(spec).File())
	isNoInput := func(f task.File) bool {
		matches := func(pattern string) bool { return MatchesForAnyItem(pattern, f.Name) }
		isList := f.Name == path.Clean(list.CSV) || f.Name == path.Clean(list.Lines)
		isEmpty := f.Size == 0 && len(f.Data) == 0
		if isEmpty {
			return true
		}
		isListOrItem := isList || slices.ContainsFunc(patterns, matches)
		return isListOrItem && !strings.Contains(commands.String(), f.Name)
	}
	bare := *spec
	bare.Files = slices.DeleteFunc(slices.Clone(spec.Files), isNoInput)
	bare.Stages = task.Map(spec.Stages, func(st task.StageSpec) task.StageSpec {
		st.Files = slices.DeleteFunc(slices.Clone(st.Files), isNoInput)
		st.Results = nil
		return st
	})
	return SpecHash(&bare, sumOf)
}

// MatchesForAnyItem reports whether a result or report pattern, expanded for some item, matches name or one of its ancestor folders. A
// pattern of only variables would match every folder, so it matches only files.
func MatchesForAnyItem(pattern, name string) bool {
	filled := expandPattern(pattern, nil)
	matches := func(one string) bool { return glob.Match(path.Clean(one), name) }
	hasFixedText := strings.Trim(filled, "*/") != ""
	return slices.ContainsFunc(glob.Alternatives(filled), matches) || hasFixedText && len(matchingAncestors(pattern, name)) > 0
}

// HasOwnWildcard reports whether a pattern has a wildcard outside its variables.
func HasOwnWildcard(pattern string) bool {
	fixed, _ := task.ExpandVars(pattern, 4*task.MaxFileName, func(string) (string, bool) { return "", true })
	return glob.HasWildcard(fixed)
}

// SumInSpec returns the checksum of a sent file, also of one that is inlined in the spec. It returns "" for a file that its shard reads
// only when it starts.
func SumInSpec(f task.File) task.Sum {
	if f.Size == 0 {
		return filestore.SumOfText(string(f.Data))
	}
	return f.Sum
}

// RowHash hashes an item that is a line or a table row, regardless of the order of the columns. It returns "" if the item is a file.
func RowHash(st *task.StageSpec, item string) string {
	if len(st.ItemFiles) > 0 || item == "" {
		return ""
	}
	cells := []string{item}
	if len(st.Columns) > 0 {
		cells = task.SplitRow(item)
		for i := range min(len(cells), len(st.Columns)) {
			cells[i] = st.Columns[i] + "=" + cells[i]
		}
		slices.Sort(cells)
	}
	return syncer.Digest(fmt.Sprintf("%q", cells))
}
