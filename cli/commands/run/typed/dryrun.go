package typed

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/policy/roster"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// shownCommands is how many commands --dry-run prints.
const shownCommands = 10

// Describe returns the text of --dry-run: comments on where the job would run and what would travel, and then its first commands.
func (j *Job) Describe() string {
	spec := j.Spec
	st := &spec.Stages[len(spec.Stages)-1]
	lines := []string{fmt.Sprintf("# %s would run %s. Nothing was submitted.", spec.Name, howOften(j.request, st))}
	for _, where := range places(j.folderRule, j.surroundings, st) {
		lines = append(lines, "# "+where)
	}
	lines = append(lines, "# sent: "+sent(spec, st))
	if len(st.Results) > 0 {
		lines = append(lines, "# fetched: "+inLine.Replace(strings.Join(st.Results, " ")))
	}
	if len(st.Reports) > 0 {
		lines = append(lines, "# reports, fetched after a failure too: "+inLine.Replace(strings.Join(st.Reports, " ")))
	}
	if st.Setup != "" {
		lines = append(lines, "# first, once on each machine: "+strconv.Quote(st.Setup))
	}
	for shard := range min(max(st.Shards, 1), shownCommands) {
		lines = append(lines, commandOf(st, shard))
	}
	if more := st.Shards - shownCommands; more > 0 {
		lines = append(lines, fmt.Sprintf("# and %d more", more))
	}
	return strings.Join(lines, "\n") + "\n"
}

func howOften(req *request.Request, st *task.StageSpec) string {
	switch {
	case req.List.Repeat == request.EachBlock:
		return "for each block of standard input"
	case st.Broadcast:
		return "once on each machine"
	case st.ShardsFrom != "":
		return "for each file that a machine finds"
	case st.Shards == 1:
		return "once"
	}
	return fmt.Sprintf("%d times", st.Shards)
}

// places says in which folder each machine would work.
func places(rule folderRule, s *surroundings, st *task.StageSpec) (out []string) {
	folder := task.ShowFile(folderOf(st))
	if st.Workdir == "" {
		folder = "a private folder"
	}
	switch {
	case !s.inCluster():
		return []string{"on this machine: in " + folder}
	case len(s.machines) == 0:
		return []string{"no machine may run it now"}
	case st.Workdir == "":
		return []string{"on " + roster.AndList(task.Map(s.machines, func(m machine) string { return m.name })) + ": in " + folder}
	}
	missing := "no work, for lack of " + folder
	switch st.MissingWorkdir {
	case task.WorkdirPrivate:
		missing = "in an empty folder"
	case "":
		missing = "it fails, for lack of " + folder
	}
	ways := map[folderKind]string{sameFolder: "in " + folder, ownFolder: "in another " + folder, noFolder: missing, unknownFolder: "in " + folder + ", if that exists"}
	for _, kind := range []folderKind{sameFolder, ownFolder, noFolder, unknownFolder} {
		who, way := s.named(kind), ways[kind]
		switch {
		case len(who) == 0:
			continue
		case rule.admitsUnproven && kind == unknownFolder:
			way = "in " + folder + ", if that is on a network file system"
		case rule.applies && kind == unknownFolder:
			way = "no work, because it is not known whether this folder is shared there"
		case rule.applies && kind != sameFolder:
			way = "no work, because this folder is not shared there"
		case kind != sameFolder && kind != noFolder && listed.Compares(st):
			if st.SameFiles == nil || len(st.SameFiles.Paths) > 0 {
				way += ", if the files that the command names are the same"
			}
			if st.PrefersFiles() {
				way += ", unless another machine's copy differs less from this one"
			}
		}
		out = append(out, "on "+roster.AndList(who)+": "+way)
	}
	return out
}

func sent(spec *task.Spec, st *task.StageSpec) string {
	var parts []string
	if files := task.OnlyFiles(slices.Concat(spec.Files, st.Files)); len(files) > 0 {
		size := task.TotalSize(files)
		for _, f := range files {
			size += int64(len(f.Data))
		}
		parts = append(parts, fmt.Sprintf("%s (%s) to each machine", wording.FirstFew(task.Map(files, func(f task.File) string { return task.ShowFile(f.Name) }), 10, ", "), task.Bytes(size)))
	}
	if st.HasBlocks() {
		parts = append(parts, "standard input")
	} else if own := slices.Concat(st.FilesOfItems()...); len(own) > 0 {
		what := wording.Count(len(own), "file")
		switch files, folders := task.CountFiles(own); {
		case files == 0:
			what = wording.Count(folders, "folder")
		case folders > 0:
			what = wording.Count(files, "file") + " and " + wording.Count(folders, "folder")
		}
		parts = append(parts, fmt.Sprintf("%s (%s), each to its task", what, task.Bytes(task.TotalSize(own))))
	}
	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, "; ")
}

// commandOf returns the command of a shard as a line for sh. The variables of a machine, and those of --set, stay as they are written.
func commandOf(st *task.StageSpec, shard int) string {
	vars := []task.KV{{Name: "LANJOBS_SHARD", Value: strconv.Itoa(shard)}, {Name: "HOME", Value: "~"}}
	c := &shell.Command{Words: st.Command, IsFile: st.ItemsTravel}
	switch {
	case len(st.Items) == 0:
	case st.Size > 0:
		c.Items = st.Items[shard*st.Size : min((shard+1)*st.Size, len(st.Items))]
	default:
		vars = append(vars, st.ItemVars(st.Items[shard], "/")...)
		c.IsFile = func() bool {
			_, err := os.Lstat(listed.Path(folderOf(st), st.Items[shard]))
			return st.ItemsTravel() || err == nil
		}
	}
	c.Lookup = task.Lookup(vars)
	out, err := c.Expand()
	if err != nil {
		return "# refused: " + err.Error()
	}
	words := task.Map(out.Env, func(kv task.KV) string { return kv.Name + "=" + paste.QuoteForSh(kv.Value) })
	return strings.Join(append(words, task.Map(out.Args, paste.QuoteForSh)...), " ")
}
