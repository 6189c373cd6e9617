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
	"lanjobs/transport"
)

const (
	// shownOutput is how much of an output a page shows at once: the newest, or a part that people go to.
	shownOutput = 64 << 10
	// mostHTML bounds what that output may become: short or colourful lines grow many times.
	mostHTML = 70 << 10
	// shownLines is how many lines a page keeps while it follows (static/output.js).
	shownLines = 2000
	// maxText bounds texts that a page takes over from the API.
	maxText = 4 << 20
	// outputHold is how many seconds a request waits for more output.
	outputHold = "20"
)

type shardData struct {
	Job     task.JobView
	Shard   task.ShardView
	Attempt int // whose output is shown; 0 = the newest
	Times   bool
	Search  string
	Found   *transport.FoundOutput // nil = nothing was searched
	Output  outputPiece
	Problem *task.Problem // why there is no output
	Tail    string        // with Problem: the last lines, from the ledger
}

// outputPiece is a part of an attempt's output.
type outputPiece struct {
	Lines template.HTML
	From  int64  // where it begins
	Next  int64  // where the next piece begins
	Go    string // for the script: the next offset, then a dot and the start of an unfinished last line
	Done  bool   // there will be no more
	Old   bool   // it is not the newest output
	Copy  string // what readers must know if this is a copy
}

func oneShard(ctx context.Context, v *visit) (string, any, error) {
	job, err := get[task.JobView](ctx, v, "/v1/jobs/"+url.PathEscape(v.r.PathValue("job")), nil)
	if err != nil {
		return "", nil, err
	}
	path := shardPath(v.r)
	shard, err := get[task.ShardView](ctx, v, path, nil)
	if err != nil {
		return "", nil, err
	}
	asked := v.r.URL.Query()
	d := shardData{Job: job, Shard: shard, Times: asked.Get("times") != "", Search: asked.Get("q")}
	if text := asked.Get("attempt"); text != "" {
		if d.Attempt, err = strconv.Atoi(text); err != nil {
			return "", nil, task.NewProblem(task.ErrInvalid, "There is no attempt "+text+".", "")
		}
	}
	d.Attempt = cmp.Or(d.Attempt, shard.Attempt)
	title := job.Name + " / " + shard.Stage + " / " + strconv.Itoa(shard.Shard)
	if shard.Attempt == 0 {
		return title, d, nil
	}
	if err := d.search(ctx, v, url.Values{"stage": {shard.Stage}, "shards": {strconv.Itoa(shard.Shard)}, "limit": {"50"}}); err != nil {
		return "", nil, err
	}
	q := url.Values{"limit": {strconv.Itoa(shownOutput)}}
	switch from, to := asked.Get("from"), asked.Get("to"); {
	case from != "":
		q.Set("from", from)
	case to != "":
		q.Set("to", to)
		fallthrough
	default:
		q.Set("tail", strconv.Itoa(shownLines))
	}
	if d.Times {
		q.Set("times", v.now.Format("Z07:00"))
	}
	d.Output, err = readOutput(ctx, v.api, path, d.Attempt, q)
	if err != nil {
		d.Problem = task.Explain(err)
		if h := shard.History; len(h) > 0 {
			d.Tail = h[len(h)-1].Tail
		}
	}
	return title, d, nil
}

// searchJob is the page with the lines of all shards that have a text.
func searchJob(ctx context.Context, v *visit) (_ string, _ any, err error) {
	d := shardData{Search: v.r.URL.Query().Get("q")}
	if d.Job, err = get[task.JobView](ctx, v, "/v1/jobs/"+url.PathEscape(v.r.PathValue("job")), nil); err == nil {
		err = d.search(ctx, v, url.Values{"limit": {"100"}})
	}
	return "Output of " + d.Job.Name, d, err
}

func (d *shardData) search(ctx context.Context, v *visit, where url.Values) (err error) {
	if d.Search != "" {
		where.Set("q", d.Search)
		d.Found, err = get[*transport.FoundOutput](ctx, v, "/v1/jobs/"+string(d.Job.ID)+"/grep", where)
	}
	return err
}

// shardPath is the path of a shard in the API.
func shardPath(r *http.Request) string {
	return "/v1/jobs/" + url.PathEscape(r.PathValue("job")) + "/shards/" + url.PathEscape(r.PathValue("stage")) + "/" + url.PathEscape(r.PathValue("shard"))
}

func readOutput(ctx context.Context, api *transport.APIClient, shard string, attempt int, query url.Values) (p outputPiece, err error) {
	resp, err := api.Open(ctx, "GET", shard+"/attempts/"+strconv.Itoa(attempt)+"/log?"+query.Encode(), "", nil)
	if err != nil {
		return p, err
	}
	defer resp.Body.Close()
	var text bytes.Buffer
	if _, err := copyBounded(&text, resp.Body); err != nil {
		return p, err
	}
	p.From, _ = strconv.ParseInt(resp.Header.Get(transport.HeaderLogFrom), 10, 64)
	p.Next, _ = strconv.ParseInt(resp.Header.Get(transport.HeaderLogNext), 10, 64)
	p.Done, p.Copy = resp.Header.Get(transport.HeaderLogDone) == "true", resp.Header.Get(transport.HeaderLogCopy)
	data, times := text.Bytes(), query.Get("times") != ""
	open := data[bytes.LastIndexByte(data, '\n')+1:] // a line that has not ended
	began := p.Next - int64(len(open))
	if at, _ := cutTime(open); times {
		began += int64(len(at))
	}
	limit, _ := strconv.ParseInt(query.Get("limit"), 10, 64)
	p.Old = query.Get("to") != "" || query.Get("hold") == "" && query.Get("from") != "" && p.Next-p.From >= limit
	if p.Old && len(open) > 0 && len(open) < len(data) { // the next piece has it whole
		data, p.Next = data[:len(data)-len(open)], began
	}
	p.Go = strconv.FormatInt(p.Next, 10)
	if len(open) > 0 && len(open) < shownOutput {
		p.Go += "." + strconv.FormatInt(began, 10)
	}
	if p.Lines = colours(data, times); len(p.Lines) > mostHTML && limit > 1 {
		query.Set("limit", strconv.FormatInt(limit/2, 10))
		return readOutput(ctx, api, shard, attempt, query)
	}
	return p, nil
}

// moreOutput waits for output after ?from= and answers with it as HTML, for the script that follows a running task. from is outputPiece.Go: a
// last line that has not ended, such as a progress bar, comes again as a whole, and the script replaces it.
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
func (s *Site) download(w http.ResponseWriter, r *http.Request) {
	attempt := r.URL.Query().Get("attempt")
	name := strings.Join([]string{r.PathValue("job"), r.PathValue("stage"), r.PathValue("shard"), attempt}, "-") + ".log"
	from := "0"
	for first := true; ; first = false {
		resp, err := s.api.Open(r.Context(), "GET", shardPath(r)+"/attempts/"+url.PathEscape(attempt)+"/log?from="+from, "", nil)
		if err != nil {
			if !first {
				s.abortDownload(err)
			}
			s.fail(w, r, err)
			return
		}
		if first {
			w.Header().Set("Content-Type", "text/plain; charset=utf-8")
			w.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
		}
		n, err := io.Copy(w, resp.Body)
		next := resp.Header.Get(transport.HeaderLogNext)
		resp.Body.Close()
		if err != nil {
			s.abortDownload(err)
		}
		if n == 0 || next == from {
			return
		}
		from = next
	}
}

// abortDownload breaks the connection and does not return. Otherwise the browser would show a part of a file as complete.
func (s *Site) abortDownload(err error) {
	s.log.Warn("a download ended early", "error", err)
	panic(http.ErrAbortHandler)
}

var errLongText = errors.New("the text is too long for a page")

// copyBounded copies at most maxText bytes.
func copyBounded(w io.Writer, r io.Reader) (int64, error) {
	n, err := io.Copy(w, io.LimitReader(r, maxText+1))
	if err == nil && n > maxText {
		err = errLongText
	}
	return n, err
}
