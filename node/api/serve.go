package api

import (
	"context"
	"errors"
	"net/http"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

// open lists the paths that need no authentication. They only reveal that the node runs.
var open = []string{"/healthz", "/readyz"}

// ServeHTTP answers a client of this member.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'") // browsers must not treat an answer as a page
	h.Set("Cache-Control", "no-store")
	if err := a.admit(r); err != nil {
		problemReply(err).send(w)
		return
	}
	a.enter(w, r)
}

// admit decides who may ask at all.
func (a *API) admit(r *http.Request) error {
	if slices.Contains(open, r.URL.Path) {
		return nil
	}
	if !callerOf(r.Context()).known() {
		return &statusError{http.StatusUnauthorized, task.NewProblem(task.ErrNotAllowed, "no credential came with this request",
			"Use the socket of the node here as its owner, or log in: lanjobs login MACHINE")}
	}
	if err := a.origins.Check(r); err != nil {
		return &statusError{http.StatusForbidden, task.NewProblem(task.ErrNotAllowed, "a page of another site may not ask for changes here", "")}
	}
	return nil
}

// enter routes a request. It refuses unclean paths, which http.ServeMux would answer with an HTML redirect.
func (a *API) enter(w http.ResponseWriter, r *http.Request) {
	defer func() {
		if p := recover(); p != nil {
			if p == http.ErrAbortHandler {
				panic(p)
			}
			a.log.Error("API request failed", "method", r.Method, "path", r.URL.Path, "panic", p, "stack", string(debug.Stack()))
			problemReply(task.NewProblem(errInternal, "this request caused an internal error in lanjobs; the log of "+a.cfg.Name+" has it", "")).send(w)
		}
	}()
	if p := r.URL.Path; !strings.HasPrefix(p, "/") || path.Clean(p) != p {
		problemReply(nothingAt(p)).send(w)
		return
	}
	a.mux.ServeHTTP(w, r)
}

// nothingHere answers 404 for an unknown path and 405 for an unsupported method.
func (a *API) nothingHere(w http.ResponseWriter, r *http.Request) {
	var allowed []string
	probe := r.Clone(r.Context())
	for _, m := range []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPatch, http.MethodDelete} {
		probe.Method = m
		if _, pattern := a.mux.Handler(probe); pattern != "/" && pattern != "" {
			allowed = append(allowed, m)
		}
	}
	if len(allowed) == 0 {
		problemReply(nothingAt(r.URL.Path)).send(w)
		return
	}
	w.Header().Set("Allow", strings.Join(allowed, ", "))
	problemReply(&statusError{http.StatusMethodNotAllowed, task.NewProblem(task.ErrInvalid,
		view.Quote(r.URL.Path)+" knows only "+strings.Join(allowed, ", "), "")}).send(w)
}

func nothingAt(path string) error {
	return task.NewProblem(task.ErrNotFound, "nothing is at "+view.Quote(path), "")
}

// handler answers one request from the applied state, or by a commit. It sends nothing itself.
type handler func(ctx context.Context, q *request) (*reply, error)

// serve makes a route's http.Handler.
func (a *API) serve(rt route) http.HandlerFunc {
	if rt.role == anyone { // the body is not read, so a slow sender blocks nothing
		return func(w http.ResponseWriter, r *http.Request) {
			rep, err := rt.handle(r.Context(), nil)
			if err != nil {
				rep = problemReply(err)
			}
			rep.send(w)
		}
	}
	return func(w http.ResponseWriter, r *http.Request) {
		mine, who := a.allowanceOf(r.Context())
		q := &mine.Requests
		if rt.long || rt.stream != nil && r.URL.Query().Has("follow") {
			q = &mine.Streams
		}
		caller, err := a.authorize(r, rt) // before the request is counted and its body is read
		var rep *reply
		if err == nil {
			if !q.Enter(who) {
				problemReply(tooManyRequests()).send(w)
				return
			}
			defer q.Leave(who)
			rep, err = a.respond(w, r.WithContext(withCaller(r.Context(), caller)), rt)
		}
		c, forwarded := w.(*capture)
		if forwarded {
			if again, passing := errors.AsType[*againError](err); passing {
				c.again = again
				return
			}
		}
		if err != nil {
			rep = problemReply(err)
		}
		status := http.StatusOK // the status that is counted for a stream
		if rep != nil {
			rep.send(w)
			status = rep.status
		}
		if !forwarded { // else the member that passed it on counts it
			a.cfg.Metrics.Answered(rt.class(q == &mine.Streams), status)
		}
	}
}

// class is the kind of a request in the metrics.
func (rt route) class(stream bool) string {
	switch {
	case stream:
		return "stream"
	case strings.HasPrefix(rt.pattern, "GET "):
		return "read"
	}
	return "write"
}

// receive reads and checks a request. Job files may be large, so only a few are parsed at a time. That limit does not cover the wait for
// the commit.
func (a *API) receive(w http.ResponseWriter, r *http.Request, rt route) (*request, error) {
	if rt.body == maxJobBody && !isBulk(r) {
		mine, _ := a.allowanceOf(r.Context())
		if err := mine.Submits.Place(r); err != nil {
			return nil, err
		}
		defer mine.Submits.Leave()
	}
	return a.accept(w, r, rt)
}

// bodyLimit is how large the body of a request may be.
func (rt route) bodyLimit(r *http.Request) int64 {
	if rt.body == maxJobBody && isBulk(r) {
		return transport.MaxSubmitBytes
	}
	return rt.body
}

// respond gives the answer of a route; nil without an error means that it was streamed.
func (a *API) respond(w http.ResponseWriter, r *http.Request, rt route) (*reply, error) {
	if rt.body == maxJobBody && isBulk(r) { // many jobs stay in memory until all are committed
		mine, _ := a.allowanceOf(r.Context())
		if err := mine.Bulks.Place(r); err != nil {
			return nil, err
		}
		defer mine.Bulks.Leave()
	}
	q, err := a.receive(w, r, rt)
	if err != nil {
		return nil, err
	}
	if q.forwarded && rt.where == here {
		return nil, view.Invalid("this request is about one machine and cannot be forwarded", "")
	}
	if rt.raw != nil {
		return nil, rt.raw(w, q)
	}
	if rt.stream != nil {
		follow, err := q.flag("follow")
		if err != nil {
			return nil, err
		}
		if follow {
			return nil, rt.stream(w, q)
		}
	}
	switch rt.where {
	case fresh:
		return a.noticed(q)(a.read(r.Context(), q, rt.handle))
	case commit:
		return a.write(r.Context(), q, rt.handle)
	}
	return rt.handle(r.Context(), q)
}

// againError tells the member that passed a request on to repeat it: there is another leader, or the outcome is unknown.
type againError struct{ error }

func (e *againError) Unwrap() error { return e.error }

func notLeading() error {
	return &againError{task.NewProblem(task.ErrNoLeader, "this machine does not lead now", "")}
}

// read answers from the leader's state, without a leader from this member's copy.
func (a *API) read(ctx context.Context, q *request, h handler) (*reply, error) {
	st := a.cfg.Ledger.Standing()
	switch {
	case st.Leads:
		return a.local(ctx, q, h)
	case q.forwarded:
		return nil, notLeading()
	case (q.stale || st.Out) && st.Copy:
		q.copy.Orphan = st.Leader == ""
		return a.readCopy(ctx, q, h, st)
	}
	rep, err := a.forward(ctx, q, forwardWait+q.hold)
	if !errors.Is(err, task.ErrNoLeader) {
		return rep, err
	}
	if !st.Copy {
		return nil, a.views.NoLeader()
	}
	q.copy.Orphan = true
	rep, err = a.readCopy(ctx, q, h, a.cfg.Ledger.Standing())
	if errors.Is(err, task.ErrNotFound) {
		return nil, a.views.NoLeader() // a stale copy cannot prove that something does not exist
	}
	return rep, err
}

// readCopy answers from a copy that may be behind, and says so.
func (a *API) readCopy(ctx context.Context, q *request, h handler, st Standing) (*reply, error) {
	q.copy.Silence = max(st.Silence, time.Millisecond)
	if st.Fresh {
		a.cfg.Ledger.Read(func(s *fsm.State) { q.copy.Silence = max(q.copy.Silence, a.clock.Wall().Sub(time.UnixMilli(s.Wall))) })
	}
	rep, err := a.local(ctx, q, h)
	if err == nil {
		rep.set(transport.HeaderStale, strconv.FormatFloat(q.copy.Silence.Seconds(), 'f', 3, 64))
	}
	return rep, err
}

// write sends a change to the leader, which may be this member. It retries while the outcome is unknown and the caller waits. The request
// id makes retries safe.
func (a *API) write(ctx context.Context, q *request, h handler) (*reply, error) {
	if q.forwarded {
		if !a.cfg.Ledger.Standing().Leads {
			return nil, notLeading()
		}
		rep, err := a.local(ctx, q, h)
		if errors.Is(err, task.ErrNoLeader) {
			err = &againError{err}
		}
		return rep, err
	}
	bound, cancel := transport.WithTimeout(ctx, a.clock, q.wait)
	defer cancel()
	for wait := firstPause; ; wait = min(2*wait, maxPause) {
		rep, err := a.try(bound, q, h)
		if !errors.Is(err, task.ErrNoLeader) {
			return rep, err
		}
		if q.http.Header.Get(transport.HeaderWait) == "" && a.views.OnlyVoterOff() {
			p := a.views.NoLeader()
			p.Retryable = false
			return nil, p
		}
		if pause(bound, a.clock, wait) {
			continue
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		return nil, a.views.NoLeader()
	}
}

// try writes once, here or at the leader.
func (a *API) try(ctx context.Context, q *request, h handler) (*reply, error) {
	if a.cfg.Ledger.Standing().Leads {
		return a.local(ctx, q, h)
	}
	// A large job over a slow network takes its time.
	return a.forward(ctx, q, forwardWait+time.Duration(len(q.body)/(256<<10))*time.Second)
}

// local answers on this member.
func (a *API) local(ctx context.Context, q *request, h handler) (*reply, error) {
	st := a.cfg.Ledger.Standing()
	var index uint64
	a.cfg.Ledger.Read(func(s *fsm.State) { index = s.Index }) // read first, so that the answer is at least this new
	rep, err := h(ctx, q)
	if err != nil {
		return nil, err
	}
	rep.set(transport.HeaderIndex, strconv.FormatUint(index, 10))
	if id := st.LeaderFor(a.cfg.Self); id != "" {
		rep.set(transport.HeaderLeader, string(id))
	}
	return rep, nil
}

// pause waits; false when ctx ended first.
func pause(ctx context.Context, clock task.Clock, d time.Duration) bool {
	timer := clock.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C():
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
