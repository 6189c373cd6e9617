package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/monitor/observe"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
)

// eventHandlers answer GET /v1/events from the audit log.
type eventHandlers struct {
	ledgerAccess
	audit Audit
	clock task.Clock
	log   *slog.Logger
	api   interface {
		identify(ctx context.Context, c Caller) (Caller, error)
		forward(ctx context.Context, q *request, wait time.Duration) (*reply, error)
	}
}

// list answers GET /v1/events with a page of events, the oldest first. By default it starts at the oldest stored event.
func (h *eventHandlers) list(ctx context.Context, q *request) (*apitype.List[task.Event], error) {
	f := h.filter(q)
	if q.err != nil {
		return nil, q.err
	}
	events, more, err := h.audit.Query(ctx, f)
	out := apitype.List[task.Event]{Kind: "EventList", Index: h.audit.Last().Index, Items: events}
	if n := len(events); n == 0 {
		out.Items = []task.Event{}
	} else if more && !f.Tail {
		out.Next = observe.At(&events[n-1]).String()
	}
	return &out, err
}

// stream answers GET /v1/events?follow=1 with JSON lines until the client disconnects. Empty lines are keep-alives. Without one of the
// parameters from, after, since or tail, it sends only new events.
func (h *eventHandlers) stream(w http.ResponseWriter, q *request) error {
	if q.forwarded {
		return invalidf("a stream cannot be forwarded to the leader")
	}
	f := h.filter(q)
	if q.err != nil {
		return q.err
	}
	ctx, cancel := context.WithCancel(q.http.Context())
	s := &eventWriter{w: w, cancel: cancel}
	w.Header().Set("Content-Type", typeLines)
	w.WriteHeader(http.StatusOK)
	var keepAlives sync.WaitGroup
	defer keepAlives.Wait()
	defer cancel()
	keepAlives.Go(func() {
		for async.Sleep(ctx, h.clock, keepAliveEvery) && s.write(nil) == nil {
			// Check that the client still has access. A member that has installed a Raft snapshot, or has no copy of the ledger,
			// sees no event for the client's removal and would leave the stream open.
			if _, err := h.api.identify(ctx, q.Caller); errors.Is(err, task.ErrNotAllowed) {
				cancel()
			}
		}
	})
	if !h.views.Ledger.Standing().Copy {
		h.followLeader(ctx, q, f, s)
		return nil
	}
	last := h.audit.Last() // read before responding, or the stream could miss events that the client causes next
	_ = s.write(nil)       // sends the HTTP headers; a failed write cancels ctx
	if err := h.follow(ctx, f, s, last); err != nil && ctx.Err() == nil {
		h.log.Warn("event stream ended", "error", err)
	}
	return nil
}

// onlyNewEvents reports whether the filter of an event stream asks for no past events.
func onlyNewEvents(f observe.Filter) bool {
	return !f.Tail && f.From == 0 && f.After == (observe.Position{}) && f.Since.IsZero()
}

// follow streams events from this member's own audit log. last is where the log ended when the request arrived. No later event is missed.
func (h *eventHandlers) follow(ctx context.Context, f observe.Filter, s *eventWriter, last observe.Position) error {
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
	case onlyNewEvents(f):
		f.After = last
	}
	f.Tail, f.Limit = false, 0
	return h.audit.Follow(ctx, f, s.write)
}

// followLeader streams events on a member without a copy of the ledger, by polling the leader. It first sends the client's query, and then
// asks for the events after the last one received. It retries failed requests.
func (h *eventHandlers) followLeader(ctx context.Context, q *request, f observe.Filter, s *eventWriter) {
	ask := func(query url.Values) (list apitype.List[task.Event], ok bool) {
		rep, err := h.api.forward(ctx, q.with(apitype.ListEvents.Where(query).Request), forwardWait)
		ok = err == nil && rep.decode(&list) == nil
		return list, ok
	}
	newest, ok := ask(url.Values{"tail": {"1"}}) // find the end of the leader's log before the response starts
	for s.write(nil) == nil && !ok && async.Sleep(ctx, h.clock, followPoll) {
		newest, ok = ask(url.Values{"tail": {"1"}})
	}
	end, query := observe.Position{Index: newest.Index, N: math.MaxInt32}, q.query.Clone()
	query.Del("follow")
	if onlyNewEvents(f) {
		query.Set("after", end.String())
	}
	for ctx.Err() == nil {
		list, ok := ask(query)
		n := len(list.Items)
		movesOn := n > 0 || f.Tail
		if ok && s.write(list.Items) == nil && movesOn {
			if n > 0 {
				end = observe.At(&list.Items[n-1])
			}
			query.Del("from")
			query.Del("tail")
			query.Set("after", end.String())
		}
		if !ok || list.Next == "" {
			async.Sleep(ctx, h.clock, followPoll)
		}
	}
}

// eventWriter writes events to a client as JSON lines.
type eventWriter struct {
	mu     sync.Mutex // guards w and buf; one goroutine writes events, and another keep-alives
	w      http.ResponseWriter
	buf    bytes.Buffer
	cancel func() // ends the stream; called when the client has disconnected
}

// write sends events, or an empty line if there are none, and flushes them.
func (s *eventWriter) write(events []task.Event) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	encoder := json.NewEncoder(&s.buf)
	for i := range events {
		if err := encoder.Encode(&events[i]); err != nil {
			return err
		}
	}
	if len(events) == 0 {
		s.buf.WriteByte('\n')
	}
	_, err := s.buf.WriteTo(s.w)
	if err = cmp.Or(err, http.NewResponseController(s.w).Flush()); err != nil && !errors.Is(err, http.ErrNotSupported) {
		s.cancel()
		return err
	}
	return nil
}

// checkEventKind refuses an unknown kind of event, which would silently match nothing. A group such as "lease" is a valid kind too.
func checkEventKind(kind string) error {
	var kinds, groups []string
	for _, k := range task.EventKinds {
		group, _, _ := strings.Cut(string(k), ".")
		if kind == group || kind == string(k) {
			return nil
		}
		kinds = append(kinds, string(k))
		if !slices.Contains(groups, group) {
			groups = append(groups, group)
		}
	}
	detail := strings.TrimSpace("no event is called " + view.Quote(kind) + ". " + view.Suggest(slices.Concat(kinds, groups), kind, ""))
	group, _, _ := strings.Cut(kind, ".")
	if alike := filtered(kinds, func(k string) bool { return strings.HasPrefix(k, group+".") }); len(alike) > 0 {
		return view.Invalid(detail, "Events of the group "+group+": "+strings.Join(alike, ", "))
	}
	return view.Invalid(detail, "Name a kind such as lease.expire, or one of the groups "+strings.Join(groups, ", "))
}

// filter parses the event filter of a request. It accepts unknown jobs and machines, because the audit log outlives both.
func (h *eventHandlers) filter(q *request) observe.Filter {
	f := observe.Filter{From: uint64(q.number("from")), Since: q.moment("since"), Until: q.moment("until"), Limit: q.page(), Node: q.query.Get("node")}
	q.cursor("%d.%d", &f.After.Index, &f.After.N)
	if tail := q.count("tail", 0, maxPage); tail > 0 {
		f.Tail, f.Limit = true, tail
	}
	for _, kind := range q.list("kind", nil) {
		kind = strings.TrimSuffix(kind, ".*")
		q.fail(checkEventKind(kind))
		f.Kinds = append(f.Kinds, task.EventKind(kind))
	}
	if text := q.query.Get("job"); text != "" {
		ref, err := task.ParseRef(text)
		if err != nil {
			q.fail(invalidf("%v", err))
		}
		f.Job = task.JobID(ref.Job)
		f.Stage = ref.Stage
		f.Shards = ref.Shards
	}
	selected := q.selection()
	f.Stage = cmp.Or(selected.Stage, f.Stage)
	if len(selected.Shards) > 0 {
		f.Shards = selected.Shards
	}
	if len(f.Shards) > maxValues {
		q.fail(invalidf("the event filter has more than %d ranges of tasks", maxValues))
	}
	h.views.Ledger.Read(func(s *fsm.State) {
		if f.Job != "" {
			if j, err := findToRead(s, q, string(f.Job)); err == nil {
				f.Job, f.Oldest = j.ID, j.Index
			} else if errors.Is(err, task.ErrConflict) { // a job that was not found may still have events
				q.fail(err)
			}
		}
		if n, err := view.FindNode(s, f.Node); err == nil && f.Node != "" {
			f.Node = string(n.Info.ID)
		}
	})
	return f
}
