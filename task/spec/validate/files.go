package validate

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// allFiles checks the files of the whole job.
func (c *checker) allFiles(spec *task.Spec) {
	c.files("files", spec.Files)
	all := spec.AllFiles()
	inside := 0
	for _, f := range all {
		inside += len(f.Data)
	}
	if inside > task.MaxFilesBytes {
		c.report(fmt.Sprintf("the files embedded in the job have %d KiB, more than %d", inside>>10, task.MaxFilesBytes>>10), "use "+paste.Command("lanjobs submit")+", which uploads large files separately", "files")
	}
	switch files, folders := task.CountFiles(all); {
	case files > task.MaxFiles:
		c.reportLimit(fmt.Sprintf("the job sends %d files, more than %d", files, task.MaxFiles), wayToSendFewer(spec), "files", "shards.files")
	case folders > task.MaxFiles:
		c.reportLimit(fmt.Sprintf("the job sends %d empty folders, more than %d", folders, task.MaxFiles), wayToSendFewer(spec), "files", "shards.files")
	}
}

// files checks one list of files.
func (c *checker) files(field string, files []task.File) {
	for i, f := range files {
		say := func(what string) {
			c.say(Violation{Stage: c.stage, Fields: []string{field}, List: field, Fault: names.Quote(f.Name) + " " + what})
		}
		hasBadSize := f.Size < 0 || f.Size > task.MaxFileSize
		isEmbeddedAndStored := f.Size > 0 && len(f.Data) > 0
		hasBadSum := f.Sum != "" && !f.Sum.Valid()
		hasArchive := field == "shards.files"
		isFolderEntry := f.Mode == task.FolderEntry(f.Name, f.Mode).Mode && (f.Size == 0 || hasArchive) && len(f.Data) == 0
		switch bad := task.BadFileName(f.Name); {
		case bad != "":
			say(bad)
		case f.Mode > 0o777 && !isFolderEntry:
			say(fmt.Sprintf("has the invalid file mode 0%o", f.Mode))
		case hasBadSize || isEmbeddedAndStored || hasBadSum:
			say("has an invalid size or SHA-256")
		case i > 0 && files[i-1].Name >= f.Name:
			c.report(field+" are not sorted, or one appears twice", "", field)
		case i > 0 && !files[i-1].IsFolder() && strings.HasPrefix(f.Name, files[i-1].Name+"/"):
			say("makes " + names.Quote(files[i-1].Name) + " both a file and a directory")
		}
	}
}

// travel checks a stage's input files and result patterns.
func (c *checker) travel(spec *task.Spec, i int) {
	s := &spec.Stages[i]
	c.files("files", s.Files)
	c.files("shards.files", slices.SortedFunc(slices.Values(s.ItemFiles), task.ByName)) // they are in the order of the items
	c.ownFiles(s)
	c.links(s)
	c.results(s)
	c.reports(s)
	c.checkpointFiles(s)
	c.checkpointEvery(s)
	c.filesFrom(spec, i)
	if s.ShardKey != "" && spec.FeedsLaterStage(i) {
		c.report("shard_key skips tasks, and the later stage would lack their results", "remove shard_key", "shard_key")
	}
	switch {
	case s.MissingWorkdir == "":
	case s.Workdir == "" || s.MissingWorkdir != task.WorkdirElsewhere && s.MissingWorkdir != task.WorkdirPrivate:
		c.report("missing_workdir needs a workdir, and is elsewhere or private", "", "missing_workdir")
	case s.MissingWorkdir == task.WorkdirPrivate && len(s.Files)+len(spec.Files) > 0:
		c.report("missing_workdir: private and files cannot be used together", "remove workdir: a stage without it gets its files in a private directory", "missing_workdir")
	}
	if s.Workdir == "" {
		return
	}
	const hint = `a stage with workdir works in that folder, and no files are transferred; for a private directory write workdir: ""`
	switch {
	case len(s.Results) > 0:
		c.report("results and workdir cannot be used together", hint, "results", "optional_results", "workdir")
	case len(s.Reports) > 0:
		c.report("reports and workdir cannot be used together: a task writes its files into that folder itself, so there is nothing to fetch", hint, "reports", "workdir")
	case s.FilesFrom != "" || s.ItemsTravel() && !s.HasBlocks():
		c.report("a stage with workdir cannot get the results of another stage", hint, "files.from", "shards.from", "workdir")
	case task.TotalSize(s.Files)+task.TotalSize(spec.Files) > 0:
		c.report(fmt.Sprintf("files that are sent into a workdir can have at most %d KiB in total", task.MaxFilesBytes>>10), "copy larger files into the workdir yourself, or remove workdir", "files", "workdir")
	}
}

// filesFrom checks the stages from which a stage gets files.
func (c *checker) filesFrom(spec *task.Spec, i int) {
	s := &spec.Stages[i]
	if s.FilesFrom == "" && len(s.MoreFilesFrom) > 0 {
		c.report("in the JSON of a spec, more_files_from needs files_from", "", "files.from")
	}
	stages := s.FileStages()
	for at, from := range stages {
		if slices.Contains(stages[:at], from) {
			c.report("files.from names "+names.Quote(from)+" twice", "remove one of them", "files.from")
		} else {
			c.earlier(spec.Stages, i, "files.from", from, from)
		}
	}
}

// ownFiles checks what the patterns with placeholders have matched.
func (c *checker) ownFiles(s *task.StageSpec) {
	if !s.HasOwnFiles() {
		return
	}
	c.files("files", s.OwnFiles.Files)
	hasFixedShards := s.ShardsFrom == "" && !s.Broadcast && s.Range == nil
	isEmbedded := func(f task.File) bool { return len(f.Data) > 0 }
	if !hasFixedShards || s.Workdir != "" || !s.OwnFiles.Fits(s.Positions()) || slices.ContainsFunc(s.OwnFiles.Files, isEmbedded) {
		c.report("own_files needs a stage without workdir, and for each of its items a match of files that are not embedded", "", "files")
	}
}

// links checks that each link and its target are in the task's own directory.
func (c *checker) links(s *task.StageSpec) {
	for _, link := range s.Links {
		if s.Workdir != "" || task.BadFileName(link.Name) != "" || task.BadFileName(link.Target) != "" {
			c.report(fmt.Sprintf("files: the link %s needs a stage without workdir, and two relative paths without ..", names.Quote(link.Name)), "", "files")
			return
		}
	}
}

// maxPatterns bounds the patterns of a stage's results.
const maxPatterns = 100

// resultVars are the variables that may be used in the globs of a stage's "results".
var resultVars = []string{"LANJOBS_SHARD", "LANJOBS_ITEM", "LANJOBS_ITEM_NAME", "LANJOBS_ITEM_STEM", "LANJOBS_ITEM_DIR", "LANJOBS_ITEM_ROOT",
	"LANJOBS_RANGE_START", "LANJOBS_RANGE_END", "LANJOBS_RANGE_LAST", "LANJOBS_NODE", "LANJOBS_JOB_ID"}

// writtenAt returns the key and the place in its list at which a job file has a pattern, or the list in braces that it comes from.
func writtenAt(s *task.StageSpec, pattern string) (key string, place int) {
	standsFor := func(written string) bool { return slices.Contains(glob.Alternatives(written), pattern) }
	if i := slices.IndexFunc(s.RequiredResults(), standsFor); i >= 0 {
		return "results", i
	}
	return "optional_results", slices.IndexFunc(s.OptionalResults, standsFor)
}

// badPattern says what is wrong with a pattern of results or reports, and how to correct it. what is "" if the pattern is valid.
func badPattern(s *task.StageSpec, pattern string) (what, hint string) {
	vars := task.VarsIn(pattern)
	noColumn := slices.IndexFunc(vars, func(name string) bool { return strings.HasPrefix(name, task.ColumnPrefix) && !s.HasRowVar(name) })
	switch bad := task.BadFileName(strings.TrimPrefix(pattern, "./")); {
	case len(s.Columns) > 0 && noColumn >= 0:
		return "uses a column that the table does not have", suggestColumn(s, vars[noColumn])
	case bad != "":
		return bad, `name files in the directory of the task; for a whole folder write "out/**"`
	case glob.Check(pattern) != nil:
		return glob.Check(pattern).Error(), ""
	case strings.Contains(pattern, "$LANJOBS") || slices.ContainsFunc(vars, func(name string) bool { return !slices.Contains(resultVars, name) && !s.HasRowVar(name) }):
		return "has an unknown variable", "write *, or one of ${" + strings.Join(resultVars, "}, ${") + "}"
	}
	return "", ""
}

func (c *checker) reports(s *task.StageSpec) {
	if len(s.Reports) > maxPatterns || len(s.Reports) > 0 && max(s.Shards, len(s.Items)) > task.MaxFiles {
		c.reportLimit(fmt.Sprintf("a stage with reports can have at most %d patterns and %d tasks", maxPatterns, task.MaxFiles), wayToKeepFewer(s, s.Reports), "reports")
		return
	}
	for i, pattern := range s.Reports {
		if what, hint := badPattern(s, pattern); what != "" {
			c.report(fmt.Sprintf("reports: %s %s", names.Quote(pattern), what), hint, fmt.Sprintf("reports[%d]", i), "reports")
		}
	}
}

func (c *checker) checkpointEvery(s *task.StageSpec) {
	const key = "checkpoint_every"
	switch {
	case s.CheckpointEvery == 0:
	case s.CheckpointEvery < task.Second || s.CheckpointEvery > duration.Max:
		c.report("checkpoint_every must be between 1s and "+duration.Format(duration.Max), "write checkpoint_every: 10m", key)
	case s.Workdir != "":
		c.report("checkpoint_every and workdir cannot be used together: only files of a private directory can be saved and restored",
			`write workdir: "", and send the inputs with the key files`, key, "workdir")
	case len(s.CheckpointFiles) == 0:
		c.report("checkpoint_every needs checkpoint_files", "name the files from which the program resumes, as in checkpoint_files: [state.cpt]", key)
	}
}

func (c *checker) checkpointFiles(s *task.StageSpec) {
	const key = "checkpoint_files"
	switch {
	case len(s.CheckpointFiles) == 0:
		return
	case len(s.CheckpointFiles) > maxPatterns || max(s.Shards, len(s.Items)) > task.MaxFiles:
		c.reportLimit(fmt.Sprintf("a stage with checkpoint_files can have at most %d patterns and %d tasks", maxPatterns, task.MaxFiles), wayToKeepFewer(s, s.CheckpointFiles), key)
		return
	case s.Workdir != "" && s.CheckpointEvery == 0: // or checkpointEvery says so
		c.report("checkpoint_files and workdir cannot be used together: only files of a private directory can be saved and restored",
			`write checkpoint_files: [] for this stage, or workdir: ""`, key, "workdir")
	case s.Size > 0:
		c.report("checkpoint_files and shards.size cannot be used together: a batch has no checkpoints, and resumes at its current item",
			"write checkpoint_files: [] for this stage, or give each task one item", key)
	}
	for i, pattern := range s.CheckpointFiles {
		if what, hint := badPattern(s, pattern); what != "" {
			c.report(fmt.Sprintf("%s: %s %s", key, names.Quote(pattern), what), hint, fmt.Sprintf("%s[%d]", key, i), key)
		}
	}
}

func (c *checker) results(s *task.StageSpec) {
	if len(s.Results) > maxPatterns || len(s.Results) > 0 && max(s.Shards, len(s.Items)) > task.MaxFiles {
		c.reportLimit(fmt.Sprintf("a stage with results can have at most %d patterns and %d tasks", maxPatterns, task.MaxFiles), wayToKeepFewer(s, s.Results), "results", "optional_results")
		return
	}
	if len(s.OptionalResults) > len(s.Results) || slices.ContainsFunc(s.OptionalResults, func(pattern string) bool { return !slices.Contains(s.Results, pattern) }) {
		c.report("in the JSON of a spec, each pattern of optional_results must be in results too", "", "optional_results")
		return
	}
	for _, pattern := range s.Results {
		vars, optional := task.VarsIn(pattern), slices.Index(s.OptionalResults, pattern)
		say := func(what, hint string) {
			key, i := writtenAt(s, pattern)
			c.report(fmt.Sprintf("%s: %s %s", key, names.Quote(pattern), what), hint, fmt.Sprintf("%s[%d]", key, i))
		}
		takesItemsOneByOne := s.Size > 1 && !s.TakesAllItems()
		runsSeveralTimes := s.Shards > 1 || s.Broadcast || takesItemsOneByOne
		name, hasSlash := strings.CutSuffix(pattern, "/")
		isFolder := hasSlash || strings.Contains(s.Run+strings.Join(s.Command, " "), path.Clean(name)+"/")
		switch what, hint := badPattern(s, name); {
		case what != "":
			say(what, hint)
		case hasSlash && glob.HasWildcard(name):
			say("has a wildcard, and wildcards match only files", "write "+names.Quote(pattern+"**"))
		case isFolder: // each shard may add its own files
		case optional >= 0: // perhaps only one shard leaves the file
		case runsSeveralTimes && len(vars) == 0 && !strings.ContainsAny(pattern, "*?["):
			ext := path.Ext(pattern)
			own := "-${LANJOBS_SHARD}"
			if s.Size > 0 && !s.TakesAllItems() {
				own = "-${LANJOBS_ITEM_STEM}"
			}
			hint := "write " + strings.TrimSuffix(pattern, ext) + own + ext
			if ext == "" {
				hint += ", or " + pattern + "/ if it is a folder in which each task has files of its own"
			}
			say("would give the results of all tasks the same name", hint)
		}
	}
}
