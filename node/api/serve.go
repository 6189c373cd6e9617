package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"path"
	"runtime/debug"
	"strings"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/sleepers"
)

// ServeHTTP handles a request from a client of this member.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	transport.ReportProgress(http.HandlerFunc(a.serveClient), a.cfg.Clock).ServeHTTP(w, r)
}

func (a *API) serveClient(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'") // browsers must not render an API response as a page
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // nginx would hold back a stream of events or output
	if err := a.checkCredentials(r); err != nil {
		problemReply(err).send(w, r)
		return
	}
	a.dispatch(w, r)
}

// checkCredentials refuses requests without credentials, and write requests from pages of other web sites.
func (a *API) checkCredentials(r *http.Request) error {
	if r.URL.Path == apitype.CheckHealth.Path || r.URL.Path == apitype.CheckReady.Path {
		return nil
	}
	if c := callerOf(r.Context()); c.By == "" && c.Client == "" {
		return &statusError{http.StatusUnauthorized, task.NewProblem(task.ErrNotAllowed, "this request has no credentials",
			"Connect to the local node's socket as its owner, or log in: "+paste.Command("lanjobs login MACHINE"))}
	}
	if err := a.origins.Check(r); err != nil {
		return task.NewProblem(task.ErrNotAllowed, "write requests from pages of other web sites are not allowed", "")
	}
	return nil
}

// dispatch routes a request. It refuses unclean paths, which http.ServeMux would answer with an HTML redirect.
func (a *API) dispatch(w http.ResponseWriter, r *http.Request) {
	defer func() {
		if p := recover(); p != nil {
			if p == http.ErrAbortHandler {
				panic(p)
			}
			a.cfg.Log.Error("API request failed", "method", r.Method, "path", r.URL.Path, "panic", p, "stack", string(debug.Stack()))
			problemReply(task.NewProblem(errInternal, "this request caused an internal error in lanjobs; the log of "+a.cfg.Name+" has the details", "")).send(w, r)
		}
	}()
	if p := r.URL.Path; !strings.HasPrefix(p, "/") || path.Clean(p) != p {
		problemReply(unknownPath(p)).send(w, r)
		return
	}
	a.mux.ServeHTTP(w, r)
}

// unknownRoute answers 404 for an unknown path and 405 for an unsupported method.
func (a *API) unknownRoute(w http.ResponseWriter, r *http.Request) {
	var allowed []string
	probe := r.Clone(r.Context())
	for _, m := range []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
		probe.Method = m
		if _, pattern := a.mux.Handler(probe); pattern != "/" && pattern != "" {
			allowed = append(allowed, m)
		}
	}
	if len(allowed) == 0 {
		problemReply(unknownPath(r.URL.Path)).send(w, r)
		return
	}
	w.Header().Set("Allow", strings.Join(allowed, ", "))
	problemReply(&statusError{http.StatusMethodNotAllowed, task.NewProblem(task.ErrInvalid,
		view.Quote(r.URL.Path)+" supports only the methods "+strings.Join(allowed, ", "), "")}).send(w, r)
}

func unknownPath(path string) error {
	return task.NewProblem(task.ErrNotFound, "the API has no endpoint "+view.Quote(path), "")
}

// handler is a handlerOf any answer.
type handler func(ctx context.Context, q *request) (any, error)

// run calls a handler and encodes its result.
func (h handler) run(ctx context.Context, q *request) (*reply, error) {
	result, err := h(ctx, q)
	if err = cmp.Or(q.err, err); err != nil {
		return nil, err
	}
	if e, ok := result.(interface{ response() *reply }); ok {
		return e.response(), nil
	}
	return jsonReply(http.StatusOK, result)
}

// serve returns the http.Handler of a route. The handler checks the caller's role and quota, and sends the response.
func (a *API) serve(rt *route) http.HandlerFunc {
	if rt.role == anyone {
		return rt.public
	}
	return func(w http.ResponseWriter, r *http.Request) {
		r = r.WithContext(rt.duringSleep(r.Context()))
		caller, err := a.authorize(r.Context(), rt) // an unauthorized request uses no quota, and its body is not read
		limits, name := a.allowanceOf(caller)
		quota, class := &limits.Requests, "write"
		follows := rt.stream != nil && r.URL.Query().Has("follow")
		if rt.long || rt.takesForm(r) || follows {
			quota, class = &limits.Streams, "stream"
		} else if strings.HasPrefix(rt.pattern, "GET ") {
			class = "read"
		}
		var rep *reply
		if err == nil {
			if !quota.Enter(name) {
				problemReply(errTooManyRequests).send(w, r)
				return
			}
			defer quota.Leave(name)
			rep, err = a.respond(w, r, rt, caller)
		}
		rec, forwarded := w.(*recorder)
		if _, retry := errors.AsType[*retryError](err); retry && forwarded {
			rec.retry = err
			return
		}
		if err != nil {
			rep = problemReply(err)
		}
		status := http.StatusOK // the metrics count a stream as a success
		if rep != nil {
			rep.send(w, r)
			status = rep.status
		}
		if !forwarded { // a forwarded request is counted by the member that received it first
			a.cfg.Metrics.Answered(class, status)
		}
	}
}

// respond reads a request and returns its response. It returns nil, nil if the response was already streamed to w.
func (a *API) respond(w http.ResponseWriter, r *http.Request, rt *route, c Caller) (*reply, error) {
	ctx := r.Context()
	if rt.body == maxJobBody && isBulk(r) { // the jobs of a bulk submit stay in memory until all are committed
		limits, _ := a.allowanceOf(c)
		if err := limits.Bulks.Enter(ctx); err != nil {
			return nil, err
		}
		defer limits.Bulks.Leave()
	}
	standing := a.cfg.Ledger.Standing()
	broken := standing.Broken
	switch q, err := a.accept(w, r, rt, c); {
	case err != nil:
		return nil, err
	case broken != nil && (rt.where != here || c.Client != ""): // the ledger no longer says which clients have access
		return a.answerBroken(q, broken)
	case standing.Split != nil && asksForOpenAlerts(q):
		return onlyAlert(*standing.Split)
	case q.forwarded && rt.where == here:
		return nil, invalidf("this request is about one machine and cannot be forwarded")
	case rt.raw != nil:
		return nil, rt.raw(w, q)
	case rt.takesForm(r) || q.form != nil:
		return rt.form(w, q, rt.handle)
	case rt.stream != nil && q.flag("follow"):
		return nil, rt.stream(w, q)
	case r.URL.Path == apitype.GetStatus.Path && !q.forwarded:
		return a.addNotices(a.readStatus(ctx, q))
	case rt.where == fresh:
		return a.read(ctx, q, rt.handle)
	case rt.where == commit:
		return a.write(ctx, q, rt.handle)
	default:
		return rt.handle.run(ctx, q)
	}
}

// duringSleep lets a request reach other members although this machine counts as asleep, as in a dark wake.
func (rt *route) duringSleep(ctx context.Context) context.Context {
	if rt.long {
		return sleepers.ByLongRequest(ctx)
	}
	return sleepers.ByRequest(ctx)
}
