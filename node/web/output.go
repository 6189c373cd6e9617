package web

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"html/template"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/apitype"
	"lanjobs/transport"
	"lanjobs/transport/stream"
)

const (
	// shownOutput is how many bytes of a task's log a page shows at once.
	shownOutput = 64 << 10
	// maxHTML limits the size of a log after conversion to HTML. Short or coloured lines grow to many times their size.
	maxHTML = 70 << 10
	// shownLines is how many log lines a page keeps while it follows a running task (static/output.js).
	shownLines = 2000
	// maxText limits the size of a log piece or job file that the dashboard reads from the API.
	maxText = 4 << 20
	// outputHold is how many seconds a request waits for more output.
	outputHold = "20"
)

type shardData struct {
	Job     apitype.JobView
	Shard   *apitype.ShardView
	Attempt int // the number of the attempt whose log is shown
	Times   bool
	Search  string
	Found   *transport.FoundOutput // the search results, or nil if the user did not search
	Names   []shardName            // of the shard of each line in Found
	Files   *gallery               // the shard's results, or the files of its failed task
	Output  outputPiece
	Problem *task.Problem // why the log cannot be shown
	Tail    string        // the last log lines stored in the ledger; shown if the log cannot be read
}

// outputPiece is a part of an attempt's output.
type outputPiece struct {
	Lines template.HTML
	From  int64  // the byte offset of this piece in the log
	Next  int64  // the byte offset of the next piece
	Go    string // where output.js continues: the offset Next, plus ".OFFSET" of the last line if that is unfinished
	Done  bool   // the log is complete
	Old   bool   // the log has newer output after this piece
	Copy  string // a note for the user if this piece comes from a copy of the log, or the log is cut
}

func oneShard(v *visit) any {
	job, shard := get[apitype.JobView](v, "/v1/jobs/"+v.segment("job"), nil), get[apitype.ShardView](v, shardPath(v.r), nil)
	attempt, err := strconv.Atoi(cmp.Or(v.query.Get("attempt"), "0"))
	if err != nil && v.err == nil {
		v.err = task.NewProblem(task.ErrInvalid, "There is no attempt "+v.query.Get("attempt")+".", "")
	}
	v.Title = job.Name + " / " + nameOf(&shard).String()
	d := shardData{Job: job, Shard: &shard, Attempt: cmp.Or(attempt, shard.Attempt), Times: v.query.Get("times") != "", Search: v.query.Get("q")}
	if job.HasResults && v.err == nil {
		d.loadFiles(v)
	}
	if v.err != nil || shard.Attempt == 0 {
		return d
	}
	d.search(v, url.Values{"stage": {shard.Stage}, "shards": {strconv.Itoa(shard.Shard)}, "limit": {"50"}})
	q := v.params("from")
	if len(q) == 0 {
		q = v.params("to")
		q.Set("tail", strconv.Itoa(shownLines))
	}
	q.Set("limit", strconv.Itoa(shownOutput))
	if d.Times {
		q.Set("times", v.Now.Format("Z07:00"))
	}
	if d.Output, err = readOutput(v.r.Context(), v.api, shardPath(v.r), d.Attempt, q); err != nil {
		d.Problem = task.Explain(err)
		if h := shard.History; len(h) > 0 {
			d.Tail = h[len(h)-1].Tail
		}
	}
	return d
}

// loadFiles gets some results of the shard or, if it has not succeeded, the files that its last failure left.
func (d *shardData) loadFiles(v *visit) {
	query := url.Values{"stage": {d.Shard.Stage}, "shards": {strconv.Itoa(d.Shard.Shard)}}
	if d.Shard.State != task.ShardSucceeded.String() {
		query.Set("failed", "1")
	}
	all := listResults(v, d.Job.ID, query)
	if errors.Is(v.err, task.ErrInvalid) { // a leader of the first release keeps no files of failed tasks
		v.err = nil
	}
	d.Files = galleryOf(v, all, first(all, fewResults), query)
}

// searchJob loads the page that searches the logs of all of a job's shards.
func searchJob(v *visit) any {
	d := shardData{Job: get[apitype.JobView](v, "/v1/jobs/"+v.segment("job"), nil), Search: v.query.Get("q")}
	d.search(v, url.Values{"limit": {"100"}})
	v.Title = "Output of " + d.Job.Name
	return d
}

func (d *shardData) search(v *visit, where url.Values) {
	if d.Search != "" {
		where.Set("q", d.Search)
		d.Found = get[*transport.FoundOutput](v, "/v1/jobs/"+string(d.Job.ID)+"/grep", where)
	}
	if d.Found == nil {
		return
	}
	var refs []shardRef
	for _, line := range d.Found.Lines {
		refs = append(refs, shardRef{d.Job.ID, line.Stage, line.Shard})
	}
	d.Names = v.names(refs)
}

// shardPath returns the API path of the shard that a page's URL names.
func shardPath(r *http.Request) string {
	return "/v1/jobs/" + url.PathEscape(r.PathValue("job")) + "/shards/" + url.PathEscape(r.PathValue("stage")) + "/" + url.PathEscape(r.PathValue("shard"))
}

func readOutput(ctx context.Context, api *transport.APIClient, shard string, attempt int, query url.Values) (p outputPiece, err error) {
	data, header, err := readText(ctx, api, shard+"/attempts/"+strconv.Itoa(attempt)+"/log?"+query.Encode())
	if err != nil {
		return p, err
	}
	p.From, _ = strconv.ParseInt(header.Get(transport.HeaderLogFrom), 10, 64)
	p.Next, _ = strconv.ParseInt(header.Get(transport.HeaderLogNext), 10, 64)
	p.Done, p.Copy = header.Get(transport.HeaderLogDone) == "true", header.Get(transport.HeaderLogCopy)
	if p.Copy == "" && header.Get(transport.HeaderLogCut) == "true" {
		p.Copy = "This output may be incomplete: " + stream.Explain(&transport.OutputRecord{Cause: transport.CauseCut})
	}
	times := query.Get("times") != ""
	open := data[bytes.LastIndexByte(data, '\n')+1:] // the last line, if it has no newline yet
	began := p.Next - int64(len(open))
	if at, _ := cutTime(open); times {
		began += int64(len(at))
	}
	limit, _ := strconv.ParseInt(query.Get("limit"), 10, 64)
	p.Old = query.Get("to") != "" || query.Get("hold") == "" && query.Get("from") != "" && p.Next-p.From >= limit
	if p.Old && len(open) > 0 && len(open) < len(data) { // leave the cut-off line to the next piece
		data, p.Next = data[:len(data)-len(open)], began
	}
	p.Go = strconv.FormatInt(p.Next, 10)
	if len(open) > 0 && len(open) < shownOutput {
		p.Go += "." + strconv.FormatInt(began, 10)
	}
	if p.Lines = colours(data, times); len(p.Lines) > maxHTML && limit > 1 {
		query.Set("limit", strconv.FormatInt(limit/2, 10))
		return readOutput(ctx, api, shard, attempt, query)
	}
	return p, nil
}

// moreOutput waits for new output of a running task and sends it as HTML to the page's script. An unfinished last line, such as a progress
// bar, is sent again in full, and the script replaces it.
func (s *Site) moreOutput(w http.ResponseWriter, r *http.Request) {
	asked := r.URL.Query()
	attempt, err := strconv.Atoi(asked.Get("attempt"))
	if err != nil {
		http.Error(w, "attempt is not a number", http.StatusBadRequest)
		return
	}
	from, line, open := strings.Cut(asked.Get("from"), ".")
	q := url.Values{"from": {from}, "hold": {outputHold}}
	if asked.Get("times") != "" {
		q.Set("times", s.clock.Wall().Format("Z07:00"))
	}
	piece, err := readOutput(r.Context(), s.api, shardPath(r), attempt, q)
	if err == nil && open && piece.Lines != "" {
		q.Set("from", line)
		piece, err = readOutput(r.Context(), s.api, shardPath(r), attempt, q)
	} else if piece.Lines == "" {
		piece.Go = asked.Get("from")
	}
	if err != nil {
		http.Error(w, task.Explain(err).Detail, http.StatusBadGateway)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set(transport.HeaderLogNext, piece.Go)
	w.Header().Set(transport.HeaderLogDone, strconv.FormatBool(piece.Done))
	_, _ = io.WriteString(w, string(piece.Lines))
}

// download sends the whole output of an attempt as a file, piece by piece.
func download(v *visit) {
	r, attempt := v.r, v.query.Get("attempt")
	name := strings.Join([]string{r.PathValue("job"), r.PathValue("stage"), r.PathValue("shard"), attempt}, "-") + ".log"
	for from := "0"; ; {
		text, header, err := readText(r.Context(), v.api, shardPath(r)+"/attempts/"+url.PathEscape(attempt)+"/log?from="+from)
		if v.err = err; err != nil && from != "0" {
			v.abortDownload(err)
		} else if err != nil {
			return
		}
		v.beginDownload(name, "text/plain; charset=utf-8")
		next := header.Get(transport.HeaderLogNext)
		if n, err := v.w.Write(text); err != nil || n == 0 || next == from {
			return
		}
		from = next
	}
}

// readText fetches a plain text of at most maxText bytes from the API.
func readText(ctx context.Context, api *transport.APIClient, path string) ([]byte, http.Header, error) {
	resp, err := api.Open(ctx, http.MethodGet, path, "", nil)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxText+1))
	if len(text) > maxText {
		err = errors.New("the text is too long for a dashboard page")
	}
	return text, resp.Header, err
}
