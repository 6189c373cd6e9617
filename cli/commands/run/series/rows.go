package series

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/typed"
	"lanjobs/cli/files/syncer"
	"lanjobs/task"
)

// This file handles invocations whose items are rows: those of --csv or --lines, or the one empty row of a single command. It validates them, chooses
// their manifest, and finds the input files of each row.
//
// For example, an invocation runs fit.py for each row of grid.csv, and sends the file that the row names. Its manifest key consists of the program,
// the list, the script and the results. If a sent file changes, only the rows that use it run again.

// Rows is the additional state of a Series whose items are rows. Series.Files then holds the text of each row.
type Rows struct {
	*typed.Rows
	Streams
	Dir      string      // the current folder
	Patterns []string    // of --files
	ListFile fs.FileInfo // nil if the rows do not come from a file
	OutPipe  bool        // standard output is a pipe, at whose end a program such as tee may write a file

	ids      []string          // the id of each row in Series.Files
	byID     map[string]string // the text of each row; nil until it is needed
	named    lookupCache
	command  string // a digest of the command without its files; see syncer.Inputs.Command
	outFiles []outFile
}

// IsSingle reports whether the invocation runs one command, without a list of items.
func (s *Series) IsSingle() bool { return s.Rows != nil && s.Rows.List == "" }

// checkRows returns a usage error if --sync could not run some of the rows alone, or could not tell whose output arrives.
func (s *Series) checkRows(c *command.Call) error {
	st := s.Stage()
	hasOtherShards := st.Shards != 1 || st.Range != nil || st.Broadcast || len(st.Items) > 0
	usesShardNumber := strings.Contains(strings.Join(st.Texts(), " "), "LANJOBS_SHARD")
	switch {
	case len(s.Outline.Stages) > 1, s.IsSingle() && hasOtherShards:
		return c.Usage("--sync cannot tell the tasks of --set apart. Give the list with --each, --lines or --csv")
	case st.Size > 0:
		return c.Usage("--sync needs one task for each row, to know whose output arrives. Remove --size")
	case st.ShardKey != "" || s.Outline.IdempotencyKey != "":
		return c.Usage("--sync decides itself which rows run. Remove shard_key and idempotency_key")
	case !s.IsSingle() && usesShardNumber:
		return c.Usage("with --sync, the number and the count of tasks differ from run to run. Instead of {#} or $LANJOBS_SHARD, use a column of the list, such as {seed}")
	}
	return nil
}

// rowsKey returns the manifest key of an invocation over rows. Many sweeps have the same program and no results, so the key includes the list and the
// script. If only this key changes, the cached output is reused from the earlier manifest.
func (s *Series) rowsKey(name string) string {
	list := s.Rows.List
	if rel, err := filepath.Rel(s.Rows.Dir, list); err == nil {
		list = rel
	}
	list = filepath.ToSlash(filepath.Clean(list))
	return fmt.Sprintf("rows %s %q %q %q", name, list, s.Rows.Script, s.Stage().Results)
}

// rowItems returns an item for each row, with its id and its input files, and stores the ids in s.Rows for itemOf. An item whose files cannot be
// listed has the reason in MissingInput.
func (s *Series) rowItems(ctx context.Context, f *syncer.Folder) []syncer.Item {
	r := s.Rows
	r.ids = IDsOf(r.Columns, s.Files)
	rows := make([]syncer.Row, len(s.Files))
	items := make([]syncer.Item, len(s.Files))
	filter := s.newInputFilter(ctx, f)
	for i, text := range s.Files {
		rows[i] = syncer.Row{Text: text, IsCommand: s.IsSingle()}
		items[i] = f.RowItem(r.ids[i], &rows[i])
		sent, err := s.itemFileLists(text)
		if err != nil {
			items[i].MissingInput = err.Error()
			continue
		}
		inputs, _ := filter.filterLists(sent)
		s.addFiles(f, &rows[i], inputs)
	}
	return items
}

// addFiles sets a row's input files: the item files in sent, and the files that the row's arguments name.
func (s *Series) addFiles(f *syncer.Folder, row *syncer.Row, sent [][]syncer.File) {
	r := s.Rows
	args := r.rowPaths(s.Stage(), row.Text)
	named := r.resolveArgs(f, args)
	switch {
	case len(sent)+len(named) == 0: // the row has no files
	case len(sent) == 1 && len(named) == 0:
		row.Files = sent[0]
	case len(sent) == 0 && len(named) == 1:
		row.Files = named[0].sorted
	default:
		join := func() []syncer.File { return slices.Concat(mergeSorted(sent), mergeArgFiles(named, len(args))) }
		namedLists := task.Map(named, func(w argFiles) []syncer.File { return w.sorted })
		lists := slices.Concat(sent, namedLists)
		if slices.ContainsFunc(lists, isLong) { // rows share a long list, and joining would copy it for each of them
			row.Parts = &syncer.Parts{Lists: lists, Join: join}
		} else {
			row.Files = join()
		}
	}
}
