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

// maxCommandsShown is how many commands --dry-run prints.
const maxCommandsShown = 10

// Describe returns the text of --dry-run: comments on where the job would run and what would travel, and then its first commands.
func (j *Job) Describe() string {
	spec := j.Spec
	st := &spec.Stages[len(spec.Stages)-1]
	lines := []string{fmt.Sprintf("# %s would run %s. Nothing was submitted.", spec.Name, describeRepeat(j.request, st))}
	for _, where := range describePlacement(j.folderRule, j.surroundings, st) {
		lines = append(lines, "# "+where)
	}
	lines = append(lines, "# sent: "+describeSentFiles(spec, st))
	if len(st.Results) > 0 {
		lines = append(lines, "# fetched: "+toPlaceholders.Replace(strings.Join(st.Results, " ")))
	}
	if len(st.Reports) > 0 {
		lines = append(lines, "# reports, fetched after a failure too: "+toPlaceholders.Replace(strings.Join(st.Reports, " ")))
	}
	if st.Setup != "" {
		lines = append(lines, "# first, once on each machine: "+strconv.Quote(st.Setup))
	}
	for shard := range min(max(st.Shards, 1), maxCommandsShown) {
		lines = append(lines, shellCommandFor(st, shard))
	}
	if more := st.Shards - maxCommandsShown; more > 0 {
		lines = append(lines, fmt.Sprintf("# and %d more", more))
	}
	return strings.Join(lines, "\n") + "\n"
}

// describeRepeat returns the phrase that follows "would run", such as "once" or "12 times".
func describeRepeat(req *request.Request, st *task.StageSpec) string {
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

// describePlacement returns one line for each group of machines, saying in which folder they would run the job, or why they would not.
func describePlacement(rule folderRule, env *environment, st *task.StageSpec) (out []string) {
	folder := task.ShowFile(workdirPath(st))
	if st.Workdir == "" {
		folder = "a private folder"
	}
	switch {
	case !env.inCluster():
		return []string{"on this machine: in " + folder}
	case len(env.machines) == 0:
		return []string{"no machine may run it now"}
	case st.Workdir == "":
		return []string{"on " + roster.AndList(task.Map(env.machines, func(m machine) string { return m.name })) + ": in " + folder}
	}
	missing := "no work, for lack of " + folder
	switch st.MissingWorkdir {
	case task.WorkdirPrivate:
		missing = "in an empty folder"
	case "":
		missing = "it fails, for lack of " + folder
	}
	ways := map[folderKind]string{sharedFolder: "in " + folder, separateFolder: "in another " + folder, noFolder: missing, unknownFolder: "in " + folder + ", if that exists"}
	for _, kind := range []folderKind{sharedFolder, separateFolder, noFolder, unknownFolder} {
		who, way := env.machinesWith(kind), ways[kind]
		switch {
		case len(who) == 0:
			continue
		case rule.admitsUnproven && kind == unknownFolder:
			way = "in " + folder + ", if that is on a network file system"
		case rule.applies && kind == unknownFolder:
			way = "no work, because it is not known whether this folder is shared there"
		case rule.applies && kind != sharedFolder:
			way = "no work, because this folder is not shared there"
		case kind != sharedFolder && kind != noFolder && listed.Compares(st):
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

// describeSentFiles lists the files that would be sent, with their sizes.
func describeSentFiles(spec *task.Spec, st *task.StageSpec) string {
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

// shellCommandFor returns a shard's command, quoted for sh. Variables that come from the machine or from --set are not expanded.
func shellCommandFor(st *task.StageSpec, shard int) string {
	vars := []task.KV{{Name: "LANJOBS_SHARD", Value: strconv.Itoa(shard)}, {Name: "HOME", Value: "~"}}
	c := &shell.Command{Words: st.Command, IsFile: st.ItemsTravel}
	switch {
	case len(st.Items) == 0:
	case st.Size > 0:
		c.Items = st.Items[shard*st.Size : min((shard+1)*st.Size, len(st.Items))]
	default:
		vars = append(vars, st.ItemVars(st.Items[shard], "/")...)
		c.IsFile = func() bool {
			_, err := os.Lstat(listed.Path(workdirPath(st), st.Items[shard]))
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
