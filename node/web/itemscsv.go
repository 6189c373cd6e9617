package web

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/node/web/sheet"
	"lanjobs/task"
	"lanjobs/task/apitype"
	"lanjobs/task/text/paste"
)

const (
	csvItems  = 5000 // how many items one request lists; the leader reads the whole stage for each
	csvShards = 500  // of how many shards the output is in memory at a time
)

// csvFile writes the table of items as a CSV file.
type csvFile struct {
	sheet   *sheet.Writer
	columns int      // how many of them are the user's
	isVideo bool     // the rows have the sizes of an original and its result
	last    shardRef // the shard of the previous row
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
	stages := v.tableStages(&job)
	query := url.Values{"stage": {strings.Join(stages, ",")}, "limit": {strconv.Itoa(csvItems)}}
	list := v.get(apitype.ListItems.At(job.ID).Where(query))
	if apitype.UnknownRequest(v.err) {
		v.err = task.NewProblem(task.ErrConflict, "The leader runs a version of lanjobs before 0.7.0, which has no table of items.", "To upgrade it, see: "+paste.Command("lanjobs help upgrade"))
	}
	if v.err != nil {
		return
	}
	name := job.Name + "-" + string(job.ID)
	if len(job.Stages) > 1 && len(stages) == 1 {
		name += "-" + stages[0]
	}
	v.beginDownload(name+".csv", "text/csv; charset=utf-8")
	_ = http.NewResponseController(v.w).Flush() // from now on, the browser shows a failure as a failed download
	_, _ = io.WriteString(v.w, sheet.ByteOrderMark) // the next write fails too
	file := &csvFile{sheet: sheet.NewWriter(v.w), columns: len(list.Columns), isVideo: job.Video != nil && slices.Contains(job.Video.Stages, stages[0])}
	file.writeHeader(list.Columns)
	for {
		v.err = cmp.Or(v.err, file.writePage(v, job.ID, list.Items))
		if v.err != nil {
			v.abortDownload(v.err)
		}
		if list.Next == "" {
			return
		}
		query.Set("after", list.Next)
		list = v.get(apitype.ListItems.At(job.ID).Where(query))
	}
}

// writeHeader writes the user's columns, and then ours. One of ours gets a prefix if the user has taken its name.
func (f *csvFile) writeHeader(columns []string) {
	names := slices.Clone(columns)
	if len(columns) == 0 {
		names = []string{"item"}
	}
	ours := []string{"state", "machine", "seconds", "results", "last_line", "note", "shard"}
	if f.isVideo {
		ours = append(ours, "original_bytes", "result_bytes")
	}
	for _, name := range ours {
		for slices.Contains(names, name) {
			name = "lanjobs_" + name
		}
		names = append(names, name)
	}
	f.sheet.Row(task.Map(names, sheet.Text))
}

func (f *csvFile) writePage(v *visit, job task.JobID, page []apitype.ShardItems) error {
	for shards := range slices.Chunk(page, csvShards) {
		lines, err := v.lastLines(v.r.Context(), job, shards)
		if err != nil {
			return err
		}
		for i := range shards {
			for _, item := range shards[i].Rows {
				f.writeRow(&shards[i], item, lines[i])
			}
		}
	}
	return f.sheet.Flush()
}

// writeRow writes the row of an item. What the items of a batch share stands in the first row only, so that a column's sum is true.
func (f *csvFile) writeRow(s *apitype.ShardItems, item apitype.ItemView, line lastLine) {
	ref := shardRef{stage: s.Stage, shard: s.Shard}
	files := item.Results
	var seconds, note string
	if ref == f.last {
		line = lastLine{}
		note = "The time and the output are in the first row of this batch."
	} else {
		files = slices.Concat(files, s.BatchResults)
		note = joinFacts(batchNote(s), wholeNote(&s.ShardView), line.Flaw)
		if n := len(s.History); n > 0 {
			seconds = strconv.FormatFloat(s.History[n-1].Seconds, 'f', -1, 64)
		}
	}
	f.last = ref
	names := strings.Join(task.Map(files, func(f task.File) string { return f.Name }), "\n")
	row := append(task.Map(cellsOf(s, item, f.columns), sheet.Text), sheet.Text(item.State), sheet.Text(machineOf(s, item)), sheet.Measurement(seconds),
		sheet.Text(names), sheet.Measurement(line.Text), sheet.Text(note), sheet.Text(nameOf(&s.ShardView).Ref))
	switch {
	case item.OriginalBytes > 0:
		row = append(row, sheet.Text(strconv.FormatInt(item.OriginalBytes, 10)), sheet.Text(strconv.FormatInt(item.Results[0].Size, 10)))
	case f.isVideo:
		row = append(row, sheet.Text(""), sheet.Text(""))
	}
	f.sheet.Row(row)
}
