package web

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/node/web/itemtable"
	"lanjobs/node/web/sheet"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
	"lanjobs/transport/stream"
)

const (
	csvItems  = 5000 // how many items one request lists; the leader reads the whole stage for each
	csvShards = 500  // of how many shards the output is in memory at a time
)

// ItemReader reads the items of a job and their last lines from the API. The dashboard and -o csv both use it.
type ItemReader struct {
	List  func(context.Context, apitype.Endpoint[apitype.None, apitype.ItemList]) (*apitype.ItemList, error)
	Get   stream.Get
	Clock task.Clock
	// ForPrograms is that of itemtable.Table.
	ForPrograms bool
}

// TableQuery selects the rows of a table.
type TableQuery struct {
	Job    *apitype.JobView
	Stages []string
	Shards []task.Range // none for all
}

func (s *Site) itemReader() *ItemReader {
	return &ItemReader{List: s.api.Call[apitype.None, apitype.ItemList], Get: s.readText, Clock: s.clock}
}

// csvLink returns the URL of the file. It names a single stage, because another one may be open by the time of the click.
func csvLink(job task.JobID, stages []string) string {
	query := url.Values{}
	if len(stages) == 1 {
		query.Set("stage", stages[0])
	}
	return withQuery("/jobs/"+string(job)+"/items/download", query)
}

// downloadItems sends all rows of the table. A browser shows no warning beside a download, so a row's note says what it lacks, and any
// other failure breaks the connection.
func downloadItems(v *visit) {
	job := v.askedJob()
	q := TableQuery{Job: &job, Stages: v.tableStages(&job)}
	if v.err != nil {
		return
	}
	reader := v.itemReader()
	first, err := reader.page(v.r.Context(), q, "")
	if err != nil {
		v.err = err
		return
	}
	name := job.Name + "-" + string(job.ID)
	if len(job.Stages) > 1 && len(q.Stages) == 1 {
		name += "-" + q.Stages[0]
	}
	v.beginDownload(name+".csv", "text/csv; charset=utf-8")
	_, _ = io.WriteString(v.w, sheet.ByteOrderMark) // the next write fails too
	_ = http.NewResponseController(v.w).Flush()     // from now on, the browser shows a failure as a failed download
	table, err := reader.tableFrom(v.r.Context(), q, first)
	if err != nil {
		v.abortDownload(err)
	}
	defer table.Close()
	if err := table.WriteCSV(v.w); err != nil {
		v.abortDownload(err)
	}
}

// Table reads all selected rows. Close the table afterwards.
func (r *ItemReader) Table(ctx context.Context, q TableQuery) (*itemtable.Table, error) {
	first, err := r.page(ctx, q, "")
	if err != nil {
		return nil, err
	}
	return r.tableFrom(ctx, q, first)
}

// page returns the items that follow a cursor.
func (r *ItemReader) page(ctx context.Context, q TableQuery, after string) (*apitype.ItemList, error) {
	query := url.Values{"stage": {strings.Join(q.Stages, ",")}, "limit": {strconv.Itoa(csvItems)}}
	if after != "" {
		query.Set("after", after)
	}
	return r.List(ctx, apitype.ListItems.At(q.Job.ID).Where(query))
}

// tableFrom reads all selected rows into a table. list is the first page, which the caller has read.
func (r *ItemReader) tableFrom(ctx context.Context, q TableQuery, list *apitype.ItemList) (*itemtable.Table, error) {
	rows := &tableRows{Table: &itemtable.Table{Columns: list.Columns, Headings: list.Headings, IsVideo: hasVideos(q.Job, q.Stages), ForPrograms: r.ForPrograms}}
	for {
		err := r.addPage(ctx, q, rows, list.Items)
		if err == nil && list.Next == "" {
			return rows.Table, nil
		}
		if err == nil {
			list, err = r.page(ctx, q, list.Next)
		}
		if err != nil {
			rows.Close()
			return nil, err
		}
	}
}

// hasVideos reports whether the rows of some stages are videos.
func hasVideos(job *apitype.JobView, stages []string) bool {
	return job.Video != nil && slices.Contains(job.Video.Stages, stages[0])
}

func (r *ItemReader) addPage(ctx context.Context, q TableQuery, rows *tableRows, page []apitype.ShardItems) error {
	page = slices.DeleteFunc(page, func(s apitype.ShardItems) bool { return !q.selects(s.Shard) })
	for shards := range slices.Chunk(page, csvShards) {
		lines, err := r.lastLines(ctx, q.Job.ID, shards)
		if err := cmp.Or(err, context.Cause(ctx)); err != nil {
			return err
		}
		for i := range shards {
			for _, item := range shards[i].Rows {
				rows.add(&shards[i], item, lines[i])
			}
		}
	}
	return nil
}

func (q TableQuery) selects(shard int) bool {
	return len(q.Shards) == 0 || slices.ContainsFunc(q.Shards, func(r task.Range) bool { return r.First <= shard && shard <= r.Last })
}

// tableRows turns the items of a job into the rows of a table.
type tableRows struct {
	*itemtable.Table
	last shardRef // the shard of the previous row
}

// add adds the row of an item. What the items of a batch share stands in the first row only, so that a column's sum is true.
func (t *tableRows) add(s *apitype.ShardItems, item apitype.ItemView, line itemtable.Line) {
	ref := shardRef{stage: s.Stage, shard: s.Shard}
	row := itemtable.Row{Cells: cellsOf(s, item, len(t.Columns)), State: item.State, Machine: machineOf(s, item), Shard: nameOf(&s.ShardView).Ref}
	row.IsSkipped = s.Skipped != ""
	row.Stopped = task.StopReason(s.Stopped)
	files := item.Results
	if ref == t.last {
		row.Note = "The time and the output are in the first row of this batch."
	} else {
		files = slices.Concat(files, s.BatchResults)
		row.Note = wording.JoinFacts(batchNote(s), wholeNote(&s.ShardView))
		row.Line = line
		if line.IsLost && s.State == task.ShardSucceeded.String() {
			t.Lost.Add(s.Stage, s.Shard)
		}
		if !stream.HasEnded(s.State) {
			t.Unfinished++
		}
		row.Outputs = s.Outputs
		row.IsShared = sharesOutput(s)
		if n := len(s.History); n > 0 {
			row.Seconds = &s.History[n-1].Seconds
		}
	}
	t.last = ref
	row.Results = task.Map(files, func(f task.File) string { return f.Name })
	if item.OriginalBytes > 0 {
		row.OriginalBytes = item.OriginalBytes
		row.ResultBytes = item.Results[0].Size
	}
	t.Add(row)
}

// sharesOutput reports whether the output of a shard may be that of other rows than its first. An item that has failed in a batch is
// alone in its shard, but its attempt has also worked on the items before it.
func sharesOutput(s *apitype.ShardItems) bool {
	if s.Batch == nil || s.Range != nil {
		return false
	}
	return s.Batch.Items > 1 || s.State != task.ShardSucceeded.String()
}
