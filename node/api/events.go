package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/node/observe"
	"lanjobs/task"
)

// eventHandlers answer GET /v1/events from this member's audit log, or from the leader's if there is none here.
type eventHandlers struct {
	ledger ledgerAccess
	audit  Audit // nil where there is none
	clock  task.Clock
	log    *slog.Logger
	api    interface {
		identify(r *http.Request, c Caller) (Caller, error)
		forward(ctx context.Context, q *request, wait time.Duration) (*reply, error)
	}
}

// list answers GET /v1/events, oldest first. Without from, after, since or tail it starts at the oldest stored event.
func (h *eventHandlers) list(ctx context.Context, q *request) (*reply, error) {
	f, err := h.filter(q)
	if err != nil {
		return nil, err
	}
	if h.audit == nil {
		return nil, h.ledger.views.NoLeader()
	}
	events, more, err := h.audit.Query(ctx, f)
	if err != nil {
		return nil, err
	}
	out := task.List[task.Event]{Kind: "EventList", Index: h.audit.Last().Index, Items: events}
	if out.Items == nil {
		out.Items = []task.Event{}
	}
	if n := len(events); more && n > 0 && !f.Tail {
		out.Next = observe.At(&events[n-1]).String()
	}
	return ok(out, nil)
}

// stream answers GET /v1/events?follow=1 with JSON lines until the client disconnects. It starts at from, after or since, or else with the
// last tail events. Empty lines are keep-alives.
func (h *eventHandlers) stream(w http.ResponseWriter, q *request) error {
	if q.forwarded {
		return view.Invalid("a stream cannot be forwarded to the leader", "")
	}
	f, err := h.filter(q)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(q.http.Context())
	s := &lines{w: w, control: http.NewResponseController(w)}
	var last observe.Position // read before the response starts, so that the client's next action is in the stream
	if h.audit != nil {
		last = h.audit.Last()
	}
	w.Header().Set("Content-Type", typeLines)
	w.WriteHeader(http.StatusOK)
	var beats sync.WaitGroup
	defer beats.Wait()
	defer cancel(nil)
	beats.Go(func() {
		for pause(ctx, h.clock, beat) {
			// Check the client again. A member that has installed a snapshot, or has no ledger, sees no removal event and would leave the
			// stream open.
			if _, err := h.api.identify(q.http, q.caller); errors.Is(err, task.ErrNotAllowed) {
				cancel(err)
			}
			if err := s.write(nil); err != nil {
				cancel(err)
			}
		}
	})
	if err := s.write(nil); err != nil {
		return nil // gone already
	}
	if h.audit == nil {
		h.followLeader(ctx, q, s)
		return nil
	}
	err = h.follow(ctx, f, s, last)
	if err != nil && ctx.Err() == nil && !errors.Is(err, errClient) {
		h.log.Warn("event stream ended", "error", err)
	}
	return nil
}

// follow streams from this member's own audit log. last is the log's end from before older events were read, so that no event is missed.
func (h *eventHandlers) follow(ctx context.Context, f observe.Filter, s *lines, last observe.Position) error {
	switch {
	case f.Tail:
		events, _, err := h.audit.Query(ctx, f)
		if err == nil {
			err = s.write(events)
		}
		if err != nil {
			return err
		}
		if n := len(events); n > 0 && last.Less(observe.At(&events[n-1])) {
			last = observe.At(&events[n-1])
		}
		f.From, f.After = 0, last
	case f.From == 0 && f.After == (observe.Position{}) && f.Since.IsZero():
		f.After = last
	}
	f.Tail, f.Limit = false, 0
	return h.audit.Follow(ctx, f, s.write)
}

// followLeader streams events on a member without an audit log, by polling the leader. It first sends the client's query, and then asks for
// events after the last one received.
func (h *eventHandlers) followLeader(ctx context.Context, q *request, s *lines) {
	query := url.Values{}
	for name, values := range q.query {
		if name != "follow" {
			query[name] = values
		}
	}
	for query.Get("from")+query.Get("after")+query.Get("since")+query.Get("tail") == "" {
		if last, ok := h.askLeader(ctx, q, url.Values{"tail": {"1"}}); ok {
			query.Set("after", observe.Position{Index: last.Index, N: math.MaxInt32}.String())
		} else if !pause(ctx, h.clock, followPoll) {
			return
		}
	}
	for {
		list, ok := h.askLeader(ctx, q, query)
		if ok {
			if s.write(list.Items) != nil {
				return
			}
			if n := len(list.Items); n > 0 {
				query.Del("from")
				query.Del("tail")
				query.Set("after", observe.At(&list.Items[n-1]).String())
			}
		}
		if (!ok || list.Next == "") && !pause(ctx, h.clock, followPoll) || ctx.Err() != nil {
			return
		}
	}
}

// askLeader gets one page from the leader.
func (h *eventHandlers) askLeader(ctx context.Context, q *request, query url.Values) (list task.List[task.Event], ok bool) {
	page := *q
	page.http = q.http.Clone(ctx)
	page.http.URL = &url.URL{Path: "/v1/events", RawQuery: query.Encode()}
	rep, err := h.api.forward(ctx, &page, forwardWait)
	if err != nil || rep.status != http.StatusOK || json.Unmarshal(rep.body, &list) != nil {
		return list, false // the caller retries
	}
	return list, true
}

// errClient: the client of a stream has gone.
var errClient = errors.New("the client has gone")

// lines is a stream of JSON lines.
type lines struct {
	mu      sync.Mutex // guards w; two goroutines write events and keep-alives
	w       http.ResponseWriter
	control *http.ResponseController
	buf     bytes.Buffer
}

// write sends events, or an empty line if there are none, and flushes them.
func (s *lines) write(events []task.Event) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.buf.Reset()
	for i := range events {
		data, err := json.Marshal(&events[i])
		if err != nil {
			return err
		}
		s.buf.Write(data)
		s.buf.WriteByte('\n')
	}
	if len(events) == 0 {
		s.buf.WriteByte('\n')
	}
	if _, err := s.w.Write(s.buf.Bytes()); err != nil {
		return fmt.Errorf("%w: %w", errClient, err)
	}
	if err := s.control.Flush(); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return fmt.Errorf("%w: %w", errClient, err)
	}
	return nil
}

// eventKind refuses an unknown kind of event, which would silently match nothing.
func eventKind(kind string) error {
	var nouns, words []string
	for _, k := range task.EventKinds {
		noun, _, _ := strings.Cut(string(k), ".")
		if kind == noun || kind == string(k) {
			return nil
		}
		if words = append(words, string(k)); !slices.Contains(nouns, noun) {
			nouns = append(nouns, noun)
		}
	}
	detail := "no event is called " + view.Quote(kind) + "."
	if near := task.Nearest(append(words, nouns...), kind); near != "" {
		detail += fmt.Sprintf(" Did you mean %q?", near)
	}
	noun, _, _ := strings.Cut(kind, ".")
	var alike []string
	for _, w := range words {
		if strings.HasPrefix(w, noun+".") {
			alike = append(alike, w)
		}
	}
	if len(alike) > 0 {
		return view.Invalid(detail, "Those of "+noun+": "+strings.Join(alike, ", "))
	}
	return view.Invalid(detail, "One kind, as lease.expire, or all of "+strings.Join(nouns, ", "))
}

// filter parses the event filter of a request. It accepts unknown jobs and machines, because the audit log outlives both.
func (h *eventHandlers) filter(q *request) (f observe.Filter, err error) {
	if text := q.query.Get("from"); text != "" {
		if f.From, err = strconv.ParseUint(text, 10, 64); err != nil {
			return f, view.Invalid("from "+view.Quote(text)+" is not the index of an entry", "")
		}
	}
	if text := q.query.Get("after"); text != "" {
		if f.After, err = parsePosition(text); err != nil {
			return f, err
		}
	}
	if f.Until, err = q.moment("until"); err != nil {
		return f, err
	}
	if f.Since, err = q.moment("since"); err != nil {
		return f, err
	}
	if f.Limit, err = q.page(); err != nil {
		return f, err
	}
	tail, err := q.count("tail", 0, maxPage)
	if err != nil {
		return f, err
	}
	if tail > 0 {
		f.Tail, f.Limit = true, tail
	}
	kinds, err := q.list("kind", nil)
	if err != nil {
		return f, err
	}
	for _, k := range kinds {
		k = strings.TrimSuffix(k, ".*")
		if err := eventKind(k); err != nil {
			return f, err
		}
		f.Kinds = append(f.Kinds, task.EventKind(k))
	}
	return f, h.subject(q, &f)
}

// subject parses the parameters job, stage, shards and node. job may be JOB/STAGE/SHARDS.
func (h *eventHandlers) subject(q *request, f *observe.Filter) error {
	var ref task.Ref
	var err error
	if text := q.query.Get("job"); text != "" {
		if ref, err = task.ParseRef(text); err != nil {
			return view.Invalid(err.Error(), "")
		}
	}
	f.Job, f.Stage, f.Shards, f.Node = task.JobID(ref.Job), ref.Stage, ref.Shards, q.query.Get("node")
	if text := q.query.Get("stage"); text != "" {
		f.Stage = text
	}
	shards, err := q.ranges("shards")
	if err != nil {
		return err
	}
	if len(shards) > 0 {
		f.Shards = shards
	}
	if len(f.Shards) > maxValues {
		return view.Invalid(fmt.Sprintf("more than %d ranges of shards", maxValues), "")
	}
	h.ledger.look(q, func(v *view.View) {
		if f.Job != "" {
			if j, err := view.FindJob(v.State, ref.Job); err == nil {
				f.Job, f.Oldest = j.ID, j.Index
			}
		}
		if f.Node != "" {
			if n, err := view.FindNode(v.State, f.Node); err == nil {
				f.Node = string(n.Info.ID)
			}
		}
	})
	return nil
}

// parsePosition reads what List.Next gave: INDEX.N.
func parsePosition(text string) (p observe.Position, err error) {
	index, n, _ := strings.Cut(text, ".")
	var err1, err2 error
	p.Index, err1 = strconv.ParseUint(index, 10, 64)
	p.N, err2 = strconv.Atoi(n)
	if err1 != nil || err2 != nil {
		return p, view.Invalid("after "+view.Quote(text)+" is not the next value of a previous page", "")
	}
	return p, nil
}
