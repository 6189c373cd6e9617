package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/node/api/logs"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

// request is a client's request after it was read completely and checked against the limits.
type request struct {
	http      *http.Request
	query     url.Values
	body      []byte
	caller    Caller
	by        string         // caller.By
	id        task.RequestID // of a write
	wait      time.Duration  // how long a write may wait for a leader
	hold      time.Duration  // how long a log request may wait for output
	stale     bool           // this member's copy will do
	copy      view.Copy      // how far the ledger that it is answered from may be behind
	via       task.NodeID    // the member that the client talks to
	arrived   time.Time      // by this machine's wall clock
	forwarded bool
	lines     []*submission // of a submit, once they were checked
}

// accept reads a request and refuses what is malformed.
func (a *API) accept(w http.ResponseWriter, r *http.Request, rt route) (*request, error) {
	caller := callerOf(r.Context())
	q := &request{http: r, caller: caller, by: caller.By, via: a.cfg.Self, arrived: a.clock.Wall(), wait: defaultWait}
	if f, passed := r.Context().Value(forwardedKey{}).(forwarded); passed {
		q.forwarded, q.via = true, f.via
	}
	var err error
	if q.query, err = url.ParseQuery(r.URL.RawQuery); err != nil {
		return nil, view.Invalid("the query cannot be read: "+err.Error(), "")
	}
	if err := q.onlyKnown(rt.params); err != nil {
		return nil, err
	}
	if err := q.oneOfEach(); err != nil {
		return nil, err
	}
	switch c := q.query.Get("consistency"); c {
	case "", "default":
	case "stale":
		q.stale = true
	default:
		return nil, view.Invalid("consistency "+view.Quote(c)+" is not known", "write default or stale")
	}
	if rt.where == commit || rt.where == here && r.Method != http.MethodGet && r.Method != http.MethodHead {
		if err := q.writeHeaders(a); err != nil {
			return nil, err
		}
	}
	if rt.long {
		if q.hold, err = q.duration("hold", maxHold); err != nil {
			return nil, err
		}
	}
	if rt.raw != nil {
		return q, nil
	}
	if q.body, err = a.readBody(w, r, rt.bodyLimit(r)); err != nil {
		return nil, err
	}
	if rt.where == commit && rt.body != maxJobBody {
		q.id = q.id.Of([]byte(r.Method+" "+r.URL.RequestURI()+"\n"), q.body)
	}
	if rt.check != nil {
		return q, rt.check(q)
	}
	return q, nil
}

// mayBeEmpty lists the parameters that may have no value: flags, and the cursor of the first page.
var mayBeEmpty = []string{"dry_run", "dead", "counts", "attempts", "why", "all", "force", "follow", "after"}

// onlyKnown refuses unknown and empty parameters. Otherwise a misspelled filter, or an unset variable in a script, would match everything.
func (q *request) onlyKnown(params string) error {
	known := append(strings.Fields(params), "consistency")
	for name, values := range q.query {
		switch {
		case !slices.Contains(known, name):
		case len(values) > 1:
			return view.Invalid(name+" is given twice", "")
		case values[0] == "" && !slices.Contains(mayBeEmpty, name):
			return view.Invalid(name+" is empty", "leave it out, or give it a value")
		default:
			continue
		}
		hint := "Known here: " + strings.Join(known, ", ")
		if near := task.Nearest(known, name); near != "" {
			hint = fmt.Sprintf("Did you mean %q?", near)
		}
		return view.Invalid("the parameter "+view.Quote(name)+" is not known here", hint)
	}
	return nil
}

// oneOfEach refuses repeated or ambiguous headers.
func (q *request) oneOfEach() error {
	h := q.http.Header
	for _, name := range append(passed, transport.HeaderWait) {
		values := h.Values(name)
		if len(values) > 1 {
			return view.Invalid("the header "+name+" is given twice", "")
		}
		if len(values) == 1 && values[0] == "" && name != "Content-Type" {
			return view.Invalid("the header "+name+" is empty", "leave it out, or give it a value")
		}
	}
	if c := h.Get("Content-Encoding"); c != "" && c != "identity" {
		return view.Invalid("the body comes as "+view.Quote(c)+"; compressed bodies are not supported", "send it without Content-Encoding")
	}
	return nil
}

// conditions are headers that a change depends on.
var conditions = []string{"If-Match", "If-None-Match", "If-Unmodified-Since"}

// writeHeaders parses the headers of a request that changes something.
func (q *request) writeHeaders(a *API) error {
	h := q.http.Header
	for _, name := range conditions {
		for _, m := range h.Values(name) {
			if name != "If-Match" || m != "" && m != "*" {
				return &statusError{http.StatusPreconditionFailed, task.NewProblem(task.ErrConflict, "changes under a condition ("+name+") are not built yet; nothing was changed", "")}
			}
		}
	}
	q.id = task.RequestID(h.Get(transport.HeaderRequestID))
	switch {
	case q.id == "":
		q.id = a.cfg.NewID()
		h.Set(transport.HeaderRequestID, string(q.id)) // so that a forwarded request keeps its id
	case !q.id.Valid():
		return view.Invalid(fmt.Sprintf("%s is up to %d letters, digits and signs", transport.HeaderRequestID, task.MaxRequestID), "")
	}
	if text := h.Get(transport.HeaderWait); text != "" {
		wait, ok := lengthOf(text)
		if !ok || wait > maxWait {
			return view.Invalid(fmt.Sprintf("%s %s is not from 0 to %d seconds", transport.HeaderWait, view.Quote(text), int(maxWait.Seconds())), "")
		}
		q.wait = wait
	}
	return nil
}

// maxTrusted is the most memory reserved for a body on the basis of its Content-Length.
const maxTrusted = 256 << 10

// readBody takes at most limit bytes, and for at most bodyWait: a client that sends one byte a minute would keep others out.
func (a *API) readBody(w http.ResponseWriter, r *http.Request, limit int64) ([]byte, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return nil, nil
	}
	ctx, cancel := transport.WithTimeout(r.Context(), a.cfg.Clock, bodyWait)
	defer cancel()
	defer transport.StopReading(ctx, w)()
	var into bytes.Buffer
	into.Grow(int(min(max(r.ContentLength, 0), limit, maxTrusted)) + bytes.MinRead)
	_, err := into.ReadFrom(http.MaxBytesReader(w, r.Body, max(limit, 1)))
	body := into.Bytes()
	if err != nil && context.Cause(ctx) == context.DeadlineExceeded {
		return nil, &statusError{http.StatusRequestTimeout, task.NewProblem(task.ErrInvalid, fmt.Sprintf("the body did not come within %s", bodyWait), "")}
	}
	if _, large := errors.AsType[*http.MaxBytesError](err); large || err == nil && int64(len(body)) > limit {
		if limit == 0 {
			return nil, view.Invalid("this request takes no body", "")
		}
		return nil, task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the body is larger than %d KiB", limit>>10), "")
	}
	if err != nil {
		return nil, view.Invalid("the body cannot be read: "+err.Error(), "")
	}
	return body, nil
}

// value gives a part of the path.
func (q *request) value(name string) string { return q.http.PathValue(name) }

// Limits of what one caller, and all of them together, may ask.
const (
	maxBody    = 64 << 10                   // bytes of a body without a job
	maxJobBody = task.MaxSpecBytes + 64<<10 // bytes of a body with a job
	maxValues  = 32                         // values in one parameter

	defaultPage = 1000
	maxPage     = 10_000
	maxWalk     = 50_000  // jobs that one page looks at
	pageBytes   = 4 << 20 // a page ends when its items are about that large
	maxLogPiece = 1 << 20 // bytes of output in one answer

	// defaultWait is how long a write is retried while there is no leader. It is less than a command's 10 s timeout, so that the command
	// gets an explanation.
	defaultWait = 8 * time.Second
	maxWait     = time.Minute
	// forwardWait is the timeout of one forwarded request. The next try may reach a new leader.
	forwardWait = 4 * time.Second
	firstPause  = 100 * time.Millisecond
	maxPause    = time.Second
	// bodyWait is how long a client may take to send a body. A slow body occupies a place in Allowance.Submits.
	bodyWait   = 20 * time.Second
	maxHold    = time.Minute      // how long a log request may wait for output
	beat       = 15 * time.Second // an empty line on a stream, so that a dead connection is noticed
	followPoll = time.Second      // how often a member without an audit log asks the leader for a stream
)

// reply is a complete answer, built before any of it is sent.
type reply struct {
	status int
	header map[string]string
	body   []byte
}

const (
	typeJSON    = "application/json"
	typeProblem = "application/problem+json"
	typeText    = "text/plain; charset=utf-8"
	typeLines   = "application/x-ndjson"
)

func (r *reply) set(name, value string) *reply {
	if r.header == nil {
		r.header = map[string]string{}
	}
	r.header[name] = value
	return r
}

// decode reads an answer of the leader. A problem in it becomes the error.
func (r *reply) decode(v any) error {
	p := &task.Problem{}
	switch {
	case r.status == http.StatusOK && json.Unmarshal(r.body, v) == nil:
		return nil
	case r.status != http.StatusOK && json.Unmarshal(r.body, p) == nil && p.Code != "":
		return &statusError{r.status, p}
	}
	return task.NewProblem(errInternal, "the leader's answer cannot be read", "")
}

func (r *reply) send(w http.ResponseWriter) {
	for name, value := range r.header {
		w.Header().Set(name, value)
	}
	w.WriteHeader(r.status)
	_, _ = w.Write(r.body) // fails only if the caller has disconnected
}

// jsonReply encodes a view as JSON. encoding/json escapes HTML characters such as "<".
func jsonReply(status int, v any) (*reply, error) {
	body, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return (&reply{status: status, body: append(body, '\n')}).set("Content-Type", typeJSON), nil
}

// ok replies with v, unless there is an error.
func ok(v any, err error) (*reply, error) {
	if err != nil {
		return nil, err
	}
	return jsonReply(http.StatusOK, v)
}

func textReply(body []byte) *reply {
	return (&reply{status: http.StatusOK, body: body}).set("Content-Type", typeText)
}

// errInternal is a fault of lanjobs itself.
var errInternal = errors.New("internal error")

// statusError gives a problem a status of its own.
type statusError struct {
	status int
	*task.Problem
}

func (e *statusError) Unwrap() error { return e.Problem }

// statuses maps problem codes to HTTP statuses.
var statuses = map[string]int{
	"invalid": http.StatusBadRequest, "not_allowed": http.StatusForbidden, "not_found": http.StatusNotFound,
	"conflict": http.StatusConflict, "stale_token": http.StatusConflict, "too_large": http.StatusRequestEntityTooLarge,
	"no_leader": http.StatusServiceUnavailable, "internal": http.StatusInternalServerError,
}

// problemReply is an error as its caller gets it (RFC 9457).
func problemReply(err error) *reply {
	var view any
	p := task.Explain(err)
	view = p
	if l, isLog := errors.AsType[*logs.Error](err); isLog {
		view = l.Body
	}
	status := statuses[p.Code]
	if s, own := errors.AsType[*statusError](err); own {
		status = s.status
	}
	if errors.Is(err, context.Canceled) {
		status = 499 // the caller has gone; nobody reads it
	}
	body, err := json.Marshal(view)
	if err != nil || status == 0 {
		status = http.StatusInternalServerError
	}
	r := (&reply{status: status, body: append(body, '\n')}).set("Content-Type", typeProblem)
	if p.Retryable || status == http.StatusTooManyRequests {
		r.set("Retry-After", strconv.Itoa(1))
	}
	return r
}
