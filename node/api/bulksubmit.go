package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/strictjson"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// isBulk reports whether a request submits many jobs, one per line.
func isBulk(r *http.Request) bool {
	return mediaType(r.Header.Get("Content-Type")) == transport.ContentTypeSpecs
}

// readLines parses a body with one job per line. An invalid line gets its own problem and does not affect the others. Only a body that is
// not a list of lines is refused as a whole.
func readLines(q *request) error {
	switch {
	case q.http.Header.Get("Idempotency-Key") != "":
		return invalidf("the header Idempotency-Key is for one job; in a bulk submit, set idempotency_key in each job")
	case q.query.Has("dry_run"):
		return invalidf("dry_run is for one job and does not work in a bulk submit")
	}
	body := bytes.TrimSuffix(q.body, []byte("\n"))
	if n := bytes.Count(body, []byte("\n")) + 1; n > transport.MaxSubmitLines {
		return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the body has %d jobs, at most %d are allowed", n, transport.MaxSubmitLines), "Send the remaining jobs in another request.")
	}
	lines := lineReader{now: q.arrived, same: map[string]*submission{}}
	for line := range bytes.SplitSeq(body, []byte("\n")) {
		s := lines.read(line)
		s.fromSource = isFromSource(q)
		if s.id == "" {
			s.id = q.id + task.RequestID("."+strconv.Itoa(len(q.lines)))
		}
		switch {
		case s.problem != nil:
		case s.id.Valid():
			s.setRequestID(s.id)
		default:
			s.problem = task.Explain(badRequestID("request_id"))
		}
		q.lines = append(q.lines, s)
	}
	return nil
}

// lineReader parses lines into submissions. It caches specs, because many lines differ only in their request id.
type lineReader struct {
	now  time.Time
	same map[string]*submission // caches submissions by the JSON text of their spec
	tail []byte                 // the end of the previous line, starting at `,"spec":`
	last *submission            // the submission parsed from the previous line
}

func (r *lineReader) read(line []byte) *submission {
	refused := func(err error) *submission { return &submission{problem: task.Explain(err)} }
	if id, ok := r.readHead(line); ok {
		s := *r.last
		s.id = id
		return &s
	}
	var l apitype.SubmitLine
	if err := strictjson.Decode(line, &l); err != nil {
		return refused(err)
	}
	if len(l.Spec) == 0 {
		return refused(invalidf("this line of the bulk submit has no spec"))
	}
	known := r.same[string(l.Spec)]
	if known == nil {
		spec, note, err := decodeSpec(l.Spec)
		if err != nil {
			return refused(err)
		}
		if known, err = newSubmission(spec, l.Spec, r.now); err != nil {
			return refused(err)
		}
		known.addNote(note)
		r.same[string(l.Spec)] = known
	}
	if tail := ",\"spec\":" + string(l.Spec) + "}"; bytes.HasSuffix(line, []byte(tail)) {
		r.tail, r.last = []byte(tail), known
	}
	s := *known
	s.id = l.RequestID
	return &s
}

// readHead is a fast path for a line that ends with the same job spec as the previous line. It parses only the JSON before the
// spec and returns the request id. That is valid only if this JSON, closed with a brace, has a request id and no spec of its
// own. Otherwise readHead returns false, and the line must be parsed in full.
func (r *lineReader) readHead(line []byte) (task.RequestID, bool) {
	head, ok := bytes.CutSuffix(line, r.tail)
	if !ok || r.last == nil {
		return "", false
	}
	var l apitype.SubmitLine
	err := strictjson.Decode(append(head[:len(head):len(head)], '}'), &l)
	return l.RequestID, err == nil && l.RequestID != "" && len(l.Spec) == 0
}

// submitLines answers a POST /v1/jobs with many jobs. It proposes them together, so that they share Raft entries. If it is
// unknown whether a job was committed, the request is retried without the jobs that are known to be committed.
func (h *submitHandlers) submitLines(ctx context.Context, q *request) (*reply, error) {
	var open []*submission
	var jobs []fsm.SubmitJob
	for _, s := range q.lines {
		if s.done || s.problem != nil {
			continue
		}
		if err := h.checkOwner(q, s); err != nil {
			s.problem = task.Explain(err)
		} else if !s.done {
			open, jobs = append(open, s), append(jobs, s.command(q.By))
		}
	}
	results, errs := h.leader.SubmitAll(ctx, jobs)
	var unknown error
	for i, s := range open {
		switch err := errs[i]; {
		case err == nil:
			s.result, s.done = results[i], true
		case errors.Is(err, task.ErrNoLeader):
			unknown = err
		default:
			s.problem = task.Explain(err)
		}
	}
	if unknown != nil {
		return nil, unknown
	}
	answers := make([]apitype.SubmitAnswer, len(q.lines))
	h.views.Look(q.view, func(v *view.View) {
		for i, s := range q.lines {
			if out, err := submitted(v, s); err != nil {
				answers[i].Problem = task.Explain(err)
			} else {
				answers[i].SubmitReply = s.noted(out)
			}
		}
	})
	var body bytes.Buffer
	lines := json.NewEncoder(&body)
	for i := range answers {
		if err := lines.Encode(&answers[i]); err != nil {
			return nil, err
		}
	}
	return newReply(http.StatusOK, typeLines, body.Bytes()), nil
}
