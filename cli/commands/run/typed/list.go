package typed

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/guess/cmdline"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/folders/share"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/itemlist"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/wording"
)

// list holds the items of --each, --lines or --csv. The zero value means that the command has no list.
type list struct {
	itemlist.List
	name string // what messages call the list
	// patterns is set if --each was given patterns rather than "-". Items is then empty if only a machine of the cluster can list the files.
	patterns   []string
	namesIn    map[string][]string // as in jobfile.Job, for Notes
	folders    []string            // the items of --each - that are folders
	empty      bool                // the patterns of a schedule match nothing at the moment
	inputOrder []string            // the items in the user's order; nil unless Items was sorted into another
}

func (l *list) isTable() bool { return len(l.Columns) > 0 }

// cells returns the cells of a row. Any other item is its own only cell.
func (l *list) cells(item string) []string {
	if l.isTable() {
		return task.SplitRow(item)
	}
	return []string{item}
}

// forLoader returns the value of jobfile.Options.List, which makes the loader use these items instead of listing them again. It is nil if
// there are no items.
func (l *list) forLoader() *itemlist.List {
	if len(l.Items) == 0 {
		return nil
	}
	return &l.List
}

// readList reads the request's items from its patterns, its list file or stdin. Without a list, it returns the zero list. If the list file
// of a schedule is empty, it returns loader.ErrNothingLeft.
func readList(ctx context.Context, c *command.Call, req *request.Request, load jobfile.Options) (*list, error) {
	switch {
	case !req.List.Repeat.HasList():
		return &list{}, nil
	case req.List.Repeat == request.EachFile && req.List.Sources[0] != request.Stdin:
		if err := rejectUNCPatterns(c, req); err != nil {
			return nil, err
		}
		l, err := findFiles(c, req, load)
		if err != nil {
			return nil, err
		}
		return l, checkItemsAreRelative(c, req)
	}
	l := &list{name: task.ShowFile(req.List.Sources[0])}
	if req.List.Sources[0] == request.Stdin {
		l.name = "standard input"
		if c.Input.TTY {
			c.Report.Note("lanjobs: type one item on each line, and then Ctrl-D.")
		}
	}
	done := c.NoteSlowInput(ctx, req.List.Sources[0])
	read, err := readItems(ctx, c.Input, req)
	done()
	if load.Repeated && itemlist.IsEmpty(err) {
		return nil, loader.ErrNothingLeft
	}
	if bad, ok := errors.AsType[*itemlist.Error](err); ok {
		return nil, l.usageError(bad.What, bad.Advice)
	}
	if unreadable, ok := errors.AsType[*fs.PathError](err); ok {
		return nil, c.Usage("--%s %s: cannot be read: %v.", req.List.Repeat, l.name, unreadable.Err)
	}
	if err != nil {
		return nil, err
	}
	l.List = *read
	if c.Machine.GOOS == "windows" && req.List.Sources[0] == request.Stdin {
		l.Notes = append(l.Notes, cmdline.LostLetterNotes(l.Items)...)
	}
	if req.List.Repeat == request.EachFile {
		if err := l.normalizeFileItems(c, req); err != nil {
			return nil, err
		}
	}
	l.Notes = task.Map(l.Notes, func(note string) string { return l.name + ": " + note })
	return l, nil
}

// readItems opens the request's list file or stdin, and parses it. Except in a table, it drops the items in .lanjobs-replaced.
func readItems(ctx context.Context, in *command.Input, req *request.Request) (*itemlist.List, error) {
	read, err := command.Parse(ctx, in, req.List.Sources[0], func(r io.Reader) (*itemlist.List, error) { return parseList(r, req) })
	if err != nil || req.List.Repeat == request.EachRow {
		return read, err
	}
	return read, leaveOutKeptFiles(in, read)
}

// leaveOutKeptFiles drops the items that name an existing file in .lanjobs-replaced, and adds a note to l. A list from find has them,
// although nobody means them. It fails if that leaves no item.
func leaveOutKeptFiles(in *command.Input, l *itemlist.List) error {
	const advice = "To work on such a file, move it out of that folder."
	listed := len(l.Items)
	l.Items = slices.DeleteFunc(l.Items, func(item string) bool {
		if !replaced.Contains(path.Dir(filepath.ToSlash(item))) {
			return false
		}
		_, err := os.Lstat(in.Path(item))
		return err == nil
	})
	switch leftOut := listed - len(l.Items); {
	case leftOut == 0:
	case leftOut == listed:
		return &itemlist.Error{What: "it names only files in " + replaced.DirName, Advice: advice}
	default:
		l.Notes = append(l.Notes, fmt.Sprintf("left out: %s in %s. %s", wording.Count(leftOut, "file"), replaced.DirName, advice))
	}
	return nil
}

func parseList(r io.Reader, req *request.Request) (*itemlist.List, error) {
	switch {
	case req.List.Repeat == request.EachRow:
		return itemlist.ReadTable(r, req.List.Table)
	case req.List.Null:
		return itemlist.Read(r, itemlist.Null)
	case req.List.Repeat == request.EachLine && req.List.Sources[0] == request.Stdin:
		return itemlist.Read(r, itemlist.PipedLines)
	}
	return itemlist.Read(r, itemlist.SavedLines)
}

func (l *list) usageError(what, advice string) error {
	return &exit.Error{Code: exit.BadUsage, Detail: l.name + ": " + what + ". Nothing was submitted.", Hint: advice}
}

// findFiles returns the files of --each GLOB. Package jobfile finds them, so that a pattern means the same as in a job file. A value that
// is an existing name is usually taken literally. Among several values, folders without a trailing / are left out with a note.
func findFiles(c *command.Call, req *request.Request, load jobfile.Options) (*list, error) {
	l := &list{name: "--each"}
	var folders []string
	for _, word := range req.List.Sources {
		switch info, err := os.Stat(filepath.Join(baseDir(req, word), word)); {
		case err != nil:
			l.patterns = append(l.patterns, word)
		case info.IsDir() && len(req.List.Sources) > 1 && !glob.TakesFolders(word): // a shell has expanded *
			folders = append(folders, task.ShowFile(word))
		case len(req.List.Sources) == 1 && matchesAFile(req, word):
			l.patterns = append(l.patterns, word)
		default: // a name such as "film [2024].mov"
			l.patterns = append(l.patterns, glob.Escape(word))
		}
	}
	if len(l.patterns) == 0 {
		return nil, c.Usage("--each got only folders: %s. For a task for each folder, add / to the pattern. For a task for each of their files, add /**", wording.FirstFew(folders, 5, ", "))
	}
	l.namesIn = map[string][]string{}
	for some := range slices.Chunk(l.patterns, maxPatterns) { // a shell may have made more names than a job file can hold
		job, err := loadFile(c, &jobFile{Name: "list", Command: []string{"true"}, Workdir: req.Workdir(), Shards: shards{Files: some}, Retry: retry{1}}, withOnlyEnvSet(load))
		l.empty = errors.Is(err, loader.ErrNothingLeft) && len(l.Items) == 0
		if errors.Is(err, loader.ErrNothingLeft) {
			continue // the rest of the request must still be validated
		}
		if err != nil {
			return nil, err
		}
		l.Items, l.Notes = append(l.Items, job.Spec.Stages[0].Items...), append(l.Notes, job.LeftOut...)
		maps.Copy(l.namesIn, job.NamesIn)
	}
	if len(l.patterns) > maxPatterns {
		slices.Sort(l.Items)
		l.Items = slices.Compact(l.Items)
	}
	if len(folders) > 0 {
		l.Notes = append(l.Notes, "left out: "+wording.FirstFew(folders, 5, ", ")+" (--each takes a folder only if its name ends with /)")
	}
	return l, nil
}

// baseDir returns the folder that an --each value is relative to, or "" if the value is absolute.
func baseDir(req *request.Request, name string) string {
	switch {
	case filepath.IsAbs(name):
		return ""
	case filepath.IsAbs(req.Folder()):
		return req.Folder()
	}
	return req.Dir
}

// matchesAFile reports whether pattern, read as a glob and not as a literal name, matches at least one file.
func matchesAFile(req *request.Request, pattern string) bool {
	root := baseDir(req, pattern)
	if root == "" {
		root = filepath.VolumeName(pattern) + "/"
	}
	found, _ := glob.Files(os.DirFS(root), strings.TrimPrefix(strings.TrimPrefix(pattern, root), "./"), new(0)) // a bad pattern matches nothing
	return len(found) > 0
}

// normalizeFileItems validates the paths read by --each -, drops repeats with a note, and records the folders in l.folders. Paths that are
// sent are also cleaned and, unless KeepOrder is set, sorted like the matches of a pattern; l.inputOrder then has the original order.
func (l *list) normalizeFileItems(c *command.Call, req *request.Request) error {
	in := c.Input
	sent := req.Folder() == ""
	var files []string
	seen := map[string]bool{}
	mustBeRelative := needsRelativeItems(req)
	for _, name := range l.Items {
		takesFolder := glob.TakesFolders(filepath.ToSlash(name))
		if mustBeRelative {
			name = relativeTo(req.Dir, name)
		}
		name = share.Spelling(in.Dir, name)
		switch info, err := os.Stat(in.Path(name)); {
		case err != nil:
			asText := request.Correction{Without: []string{"each"}, With: []string{"--lines", request.Stdin}}
			return l.usageError(task.ShowFile(name)+" cannot be read: "+errors.Unwrap(err).Error(), asText.Step(report.ItemsAsText, c, req).String())
		case info.IsDir() && !takesFolder:
			return l.usageError(task.ShowFile(name)+" is a folder", "To take a folder as an item, end its name with /. To list only files, use find -type f")
		case !info.IsDir() && takesFolder:
			return l.usageError(task.ShowFile(name)+" is not a folder", "Remove the / at its end")
		case !info.IsDir() && !info.Mode().IsRegular():
			return l.usageError(task.ShowFile(name)+" is not a regular file", "List only files, as with find -type f")
		case sent && (!filepath.IsLocal(name) || filepath.Clean(name) == "."):
			return l.usageError(task.ShowFile(name)+" cannot be sent, because it is not a relative path inside the current folder",
				"Change to a folder that contains all files, and list them with find .")
		case sent:
			name = filepath.ToSlash(filepath.Clean(name))
		}
		if takesFolder {
			name = path.Clean(filepath.ToSlash(name))
			l.folders = append(l.folders, name)
		}
		if !sent && strings.HasPrefix(name, "-") { // a program would take it for a flag
			name = "./" + name
		}
		if !seen[name] {
			files, seen[name] = append(files, name), true
		}
	}
	if twice := len(l.Items) - len(files); twice > 0 {
		l.Notes = append(l.Notes, fmt.Sprintf("it repeats %s; each file runs once.", wording.Count(twice, "name")))
	}
	l.Items = files
	if sent && !req.Output.KeepOrder && !slices.IsSorted(files) { // scripts rely on the numbers {#} of the sorted list
		l.inputOrder = files
		l.Items = slices.Sorted(slices.Values(files))
	}
	return nil
}

// orderNotes returns a note if the list was sorted and the request has -j. A user who runs few tasks at a time may expect them to start in
// list order.
func (l *list) orderNotes(req *request.Request) []string {
	if l.inputOrder == nil || req.Jobs == 0 {
		return nil
	}
	advice := "add -k"
	if req.Detach {
		advice = "use -k instead of --detach"
	}
	return []string{"the files start in the order of their names. To start them in the order of your list, " + advice + "."}
}
