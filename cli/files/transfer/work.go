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
)

// DigestOf returns the digest of all that the results of a job depend on, besides its items: the fields that count for task.ForSync. Records
// store the digest, so its text keeps this order, and a new field adds nothing while it is not set. sumOf returns the checksum of a sent file.
func DigestOf(spec *task.Spec, sumOf func(task.File) task.Sum) string {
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
		add("command", st.Command...)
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

// WorkOf returns a digest of what a job does, for a comparison of two commands, such as one with --sync and one without. It leaves out how
// they name their results, and what --files . sends along: the list, earlier results and reports, and the empty file behind a >.
func WorkOf(spec *task.Spec, sumOf func(task.File) task.Sum) string {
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
	return DigestOf(&bare, sumOf)
}

// MatchesForAnyItem reports whether some item could give a pattern of results or reports a match with this name, or name a folder
// that has it. A pattern of nothing but variables would name every folder, so it stands only for files.
func MatchesForAnyItem(pattern, name string) bool {
	filled := fillPattern(pattern, nil)
	matches := func(one string) bool { return glob.Match(path.Clean(one), name) }
	hasFixedText := strings.Trim(filled, "*/") != ""
	return slices.ContainsFunc(glob.Alternatives(filled), matches) || hasFixedText && len(foldersAbove(pattern, name)) > 0
}

// HasOwnWildcard reports whether a pattern has a wildcard besides its variables.
func HasOwnWildcard(pattern string) bool {
	fixed, _ := task.ExpandVars(pattern, 4*task.MaxFileName, func(string) (string, bool) { return "", true })
	return glob.HasWildcard(fixed)
}

// SumInSpec returns the checksum of a file of a job that was sent, or "" if its shard reads it when it starts.
func SumInSpec(f task.File) task.Sum {
	if f.Size == 0 {
		return filestore.SumOfText(string(f.Data))
	}
	return f.Sum
}

// RowOf returns a digest of an item of a stage, or "" if the item is a file. The order of the columns does not count.
func RowOf(st *task.StageSpec, item string) string {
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
