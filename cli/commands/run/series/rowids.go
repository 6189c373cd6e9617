package series

import (
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
)

// This file gives each row the id by which package syncer knows it. The id comes from the row's content and not from its position, so a user
// may sort the list or insert rows. For example, the row 1,2 under the heading lr,depth has the same id as the row 2,1 under depth,lr.

// rowHasher hashes a row's cells together with their column names, independently of the order of the columns.
type rowHasher struct {
	columns []string
	order   []int // the indexes of the columns, sorted by their names
}

func newRowHasher(columns []string) rowHasher {
	d := rowHasher{columns: columns}
	for _, name := range slices.Sorted(slices.Values(columns)) {
		d.order = append(d.order, slices.Index(columns, name))
	}
	return d
}

// digest returns the hash of a row. Manifests store it, so it must never change.
func (d rowHasher) digest(row string) string {
	if len(d.columns) == 0 {
		return syncer.Digest("\x00" + row)
	}
	var text strings.Builder
	text.Grow(2 * len(row))
	cells := task.SplitRow(row)
	for _, i := range d.order {
		text.WriteString(d.columns[i])
		text.WriteByte(0) // a separator that no cell contains
		if i < len(cells) {
			text.WriteString(cells[i])
		}
		text.WriteByte(0)
	}
	return syncer.Digest(text.String())
}

// IDsOf returns a unique id for each row: its digest, with the suffix .2, .3 and so on for duplicates.
func IDsOf(columns, rows []string) []string {
	d := newRowHasher(columns)
	seen := make(map[string]int, len(rows))
	return task.Map(rows, func(row string) string {
		digest := d.digest(row)
		seen[digest]++
		if n := seen[digest]; n > 1 {
			return digest + "." + strconv.Itoa(n)
		}
		return digest
	})
}

// itemOf converts the name of an item in package syncer to the item of a job: a row's id to its text. The name of a file stays as it is.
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

// JobItems converts the names that package syncer uses to the items of a job spec: row ids become row texts, and file names stay.
func (s *Series) JobItems(names []string) []string { return task.Map(names, s.itemOf) }

// IsAwaited reports whether job has any of the items that d awaits and, for rows, has them at the expected shards. It may not, because
// another cluster can have a job with the same id.
func (s *Series) IsAwaited(job *task.Spec, d *syncer.Delivery) bool {
	if s.Rows == nil {
		return slices.ContainsFunc(job.Stages, func(st task.StageSpec) bool { return slices.ContainsFunc(st.Items, d.Awaits) })
	}
	st := &job.Stages[0]
	digests := newRowHasher(st.Columns)
	rows := st.Items
	if len(rows) == 0 {
		rows = []string{""} // a single command
	}
	hasAwaitedRow := false
	for shard, row := range rows {
		awaitedID := d.RowAt(shard)
		if awaitedID == "" {
			continue
		}
		isSameRow := strings.HasPrefix(awaitedID, digests.digest(row))
		if !isSameRow {
			return false // the delivery awaits a job of another cluster that has the same job id
		}
		hasAwaitedRow = true
	}
	return hasAwaitedRow
}
