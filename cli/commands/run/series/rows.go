package series

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/typed"
	"lanjobs/cli/files/syncer"
	"lanjobs/task"
)

// Rows is the part of a Series whose items are no files. Series.Files then has the rows as a job has them; a single command has one empty row.
type Rows struct {
	*typed.Rows
	Streams
	Dir      string      // the current folder
	Patterns []string    // of --files
	ListFile fs.FileInfo // nil if the rows do not come from a file
	OutPipe  bool        // standard output is a pipe, at whose end a program such as tee may write a file

	ids      []string          // of Series.Files
	byID     map[string]string // the rows; nil until it is needed
	named    namedFiles
	command  string // see syncer.Inputs
	outFiles []outFile
}

// IsSingle reports whether the line has a command without a list.
func (s *Series) IsSingle() bool { return s.Rows != nil && s.Rows.List == "" }

// checkRows is Check for rows.
func (s *Series) checkRows(c *command.Call) error {
	st := s.Stage()
	hasOtherShards := st.Shards != 1 || st.Range != nil || st.Broadcast || len(st.Items) > 0
	switch {
	case len(s.Outline.Stages) > 1, s.IsSingle() && hasOtherShards:
		return c.Usage("--sync cannot tell the shards of --set apart. Give the list with --each, --lines or --csv")
	case st.Size > 0:
		return c.Usage("--sync needs one shard for each row, to know whose output arrives. Remove --size")
	case st.ShardKey != "" || s.Outline.IdempotencyKey != "":
		return c.Usage("--sync decides itself which rows run. Remove shard_key and idempotency_key")
	case !s.IsSingle() && strings.Contains(strings.Join(st.Texts(), " "), "LANJOBS_SHARD"):
		return c.Usage("with --sync, the number and the count of shards differ from run to run. Instead of {#} or $LANJOBS_SHARD, use a column of the list, such as {seed}")
	}
	return nil
}

// rowsKey is KeyFor for rows. Many sweeps have the same program and no results, so the list and the script tell them apart too. A line that
// only gets another key takes its answers from the record that has them.
func (s *Series) rowsKey(name string) string {
	list := s.Rows.List
	if rel, err := filepath.Rel(s.Rows.Dir, list); err == nil {
		list = rel
	}
	return fmt.Sprintf("rows %s %q %q %q", name, filepath.ToSlash(filepath.Clean(list)), s.Rows.Script, s.Stage().Results)
}

// digester names rows by their cells and the names of their columns, in whatever order the table has these.
type digester struct {
	columns []string
	order   []int
}

func newDigester(columns []string) digester {
	d := digester{columns: columns}
	for _, name := range slices.Sorted(slices.Values(columns)) {
		d.order = append(d.order, slices.Index(columns, name))
	}
	return d
}

// of returns the digest of a row. Records store it.
func (d digester) of(row string) string {
	if len(d.columns) == 0 {
		return syncer.Digest("\x00" + row)
	}
	var text strings.Builder
	text.Grow(2 * len(row))
	cells := task.SplitRow(row)
	for _, i := range d.order {
		text.WriteString(d.columns[i])
		text.WriteByte(0) // no cell has it
		if i < len(cells) {
			text.WriteString(cells[i])
		}
		text.WriteByte(0)
	}
	return syncer.Digest(text.String())
}

// IDsOf returns the id of each row: its digest, and for each repetition also a number.
func IDsOf(columns, rows []string) []string {
	d, seen := newDigester(columns), make(map[string]int, len(rows))
	return task.Map(rows, func(row string) string {
		digest := d.of(row)
		seen[digest]++
		if n := seen[digest]; n > 1 {
			return digest + "." + strconv.Itoa(n)
		}
		return digest
	})
}

// itemOf returns what a job has for an item of package syncer.
func (s *Series) itemOf(name string) string {
	r := s.Rows
	if r == nil {
		return name
	}
	if r.byID == nil {
		r.byID = make(map[string]string, len(r.ids))
		for i, id := range r.ids {
			r.byID[id] = s.Files[i]
		}
	}
	return r.byID[name]
}

// ItemsOf returns the items of the job for some items of package syncer.
func (s *Series) ItemsOf(names []string) []string { return task.Map(names, s.itemOf) }

// IsAwaited reports whether an earlier job has the items that a delivery awaits.
func (s *Series) IsAwaited(job *task.Spec, d *syncer.Delivery) bool {
	if s.Rows == nil {
		return slices.ContainsFunc(job.Stages, func(st task.StageSpec) bool { return slices.ContainsFunc(st.Items, d.Awaits) })
	}
	st := &job.Stages[0]
	digests := newDigester(st.Columns)
	rows := st.Items
	found := false
	if len(rows) == 0 {
		rows = []string{""}
	}
	for shard, row := range rows {
		id := d.RowAt(shard)
		if id != "" && !strings.HasPrefix(id, digests.of(row)) { // another cluster has a job with this id
			return false
		}
		found = found || id != ""
	}
	return found
}

// rowItems returns syncer.Line.Items for rows.
func (s *Series) rowItems(ctx context.Context, f *syncer.Folder) []syncer.Item {
	r := s.Rows
	r.ids = IDsOf(r.Columns, s.Files)
	rows, items := make([]syncer.Row, len(s.Files)), make([]syncer.Item, len(s.Files))
	filter := s.newInputFilter(ctx, f)
	for i, text := range s.Files {
		rows[i] = syncer.Row{Text: text, IsCommand: s.IsSingle()}
		items[i] = f.RowItem(r.ids[i], &rows[i])
		sent, err := s.ownLists(text)
		if err != nil {
			items[i].Lack = err.Error()
			continue
		}
		inputs, _ := filter.inputsAmong(sent)
		s.addFiles(f, &rows[i], inputs)
	}
	return items
}

// addFiles gives a row the files that are sent for it, and those that its words name.
func (s *Series) addFiles(f *syncer.Folder, row *syncer.Row, sent [][]syncer.File) {
	r := s.Rows
	words := r.ownNames(s.Stage(), row.Text)
	named := r.lookUp(f, words)
	switch {
	case len(sent)+len(named) == 0:
	case len(sent) == 1 && len(named) == 0:
		row.Files = sent[0]
	case len(sent) == 0 && len(named) == 1:
		row.Files = named[0].sorted
	default:
		join := func() []syncer.File { return slices.Concat(joinSent(sent), joinNamed(named, len(words))) }
		lists := slices.Concat(sent, task.Map(named, func(w wordFiles) []syncer.File { return w.sorted }))
		if slices.ContainsFunc(lists, func(files []syncer.File) bool { return len(files) >= longList }) {
			row.Parts = &syncer.Parts{Lists: lists, Join: join}
		} else {
			row.Files = join()
		}
	}
}

func byName(a, b syncer.File) int { return strings.Compare(a.Name, b.Name) }

func joinSent(lists [][]syncer.File) []syncer.File {
	if len(lists) == 1 {
		return lists[0]
	}
	all := slices.Concat(lists...)
	slices.SortFunc(all, byName)
	return slices.Compact(all)
}

// longList is the length from which a list of files is worth sharing between items.
const longList = 16

// ownLists returns the files that each placeholder in --files sends for an item, if it sends any. The caller must not change the lists.
func (s *Series) ownLists(item string) (lists [][]syncer.File, err error) {
	if s.OwnFiles == nil {
		return nil, nil
	}
	matches, err := s.OwnFiles(item)
	if err != nil {
		return nil, fmt.Errorf("--files %w", err)
	}
	for _, names := range matches {
		if len(names) > 0 {
			lists = append(lists, s.filesOf(names))
		}
	}
	return lists, nil
}

func (s *Series) filesOf(names []string) []syncer.File {
	if known := s.longLists[&names[0]]; known != nil {
		return known
	}
	files := task.Map(names, func(name string) syncer.File { return syncer.File{Name: name, Path: s.PathOf(name)} })
	if s.longLists == nil {
		s.longLists = map[*string][]syncer.File{}
	}
	if len(names) >= longList {
		s.longLists[&names[0]] = files
	}
	return files
}

// ownFiles is ownLists as one sorted list.
func (s *Series) ownFiles(item string) ([]syncer.File, error) {
	lists, err := s.ownLists(item)
	return joinSent(lists), err
}

// SentFor returns the names of the files that a job for some items sends to single shards.
func (s *Series) SentFor(items []string) (names []string) {
	if len(s.Stage().ItemFiles) > 0 {
		return items
	}
	isListed := map[*syncer.File]bool{}
	for _, item := range items {
		lists, _ := s.ownLists(s.itemOf(item)) // the plan has left out an item that lacks one
		for _, files := range lists {
			if !isListed[&files[0]] {
				isListed[&files[0]] = true
				names = append(names, task.Map(files, func(file syncer.File) string { return file.Name })...)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
