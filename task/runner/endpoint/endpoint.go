package endpoint

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/client"
	"lanjobs/task/runner/files"
)

type Config struct {
	Backend     Backend
	Clock       task.Clock
	Log         *slog.Logger
	Assignment  *task.Assignment
	Info        *client.TaskInfo // must be complete when the task starts
	Paths       files.Paths
	Owner       files.Owner // the user that the task runs as
	URL         string      // Windows: its address before the agent restarted, "" for a new task
	Secret      string      // Windows: the token that requests must have
	Resumed     bool        // the agent has restarted since the task started
	SignOfLife  func()      // called when the task reports progress or saves a checkpoint, which its guard cannot see
	SaveResults func(ctx context.Context, names []string) error
}

// Endpoint serves one running task. It belongs to the agent; after a restart the new agent opens it again at the same address.
type Endpoint struct {
	Config
	server *http.Server
	ctx    context.Context // canceled by Close
	cancel context.CancelFunc
	wg     sync.WaitGroup

	saving   sync.Mutex // held while a checkpoint is written to disk
	savedSeq uint64

	ranging     sync.Mutex // held during a request about the range
	rangeUnsure bool       // the leader may have accepted a cursor although its answer was lost

	mu       sync.Mutex
	closed   bool
	conns    map[net.Conn]time.Duration // when each one became idle, by the awake clock; 0 = busy
	telling  bool                       // progress was sent less than a second ago, so newer progress waits
	progress *string
}

// Open starts to serve requests. On Windows it sets URL and Secret, which the task needs.
func Open(cfg Config) (*Endpoint, error) {
	e := &Endpoint{Config: cfg, rangeUnsure: cfg.Resumed, conns: map[net.Conn]time.Duration{}}
	l, err := e.listen()
	if err != nil {
		return nil, err
	}
	e.ctx, e.cancel = context.WithCancel(context.Background())
	routes := sync.OnceValue(e.routes) // built at the first request, because most tasks send none
	e.server = &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) { routes().ServeHTTP(w, req) }), ReadHeaderTimeout: time.Minute, ErrorLog: slog.NewLogLogger(cfg.Log.Handler(), slog.LevelDebug),
		BaseContext: func(net.Listener) context.Context { return e.ctx }, ConnState: e.bound,
	}
	e.wg.Go(func() { _ = e.server.Serve(l) }) // returns after Close
	return e, nil
}

// Close closes the socket, cancels running requests and closes all connections.
func (e *Endpoint) Close() {
	e.mu.Lock()
	e.closed = true
	e.mu.Unlock()
	e.cancel()
	_ = e.server.Close() // its listener may be closed already
	e.wg.Wait()
}

// maxTaskConns is how many connections a task may have open. No task needs more, and it is far below the number of files that the node may
// open: a task that never closes its connections must not block the others.
const maxTaskConns = 128

// bound limits the number of connections. If there are too many, it closes the one that was idle for the longest time, or the new one if
// all are busy.
func (e *Endpoint) bound(c net.Conn, s http.ConnState) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch s {
	case http.StateNew:
		e.conns[c] = 0
		if len(e.conns) <= maxTaskConns {
			return
		}
		surplus := c
		for other, idle := range e.conns {
			if idle != 0 && (e.conns[surplus] == 0 || idle < e.conns[surplus]) {
				surplus = other
			}
		}
		delete(e.conns, surplus)
		_ = surplus.Close()
	case http.StateIdle:
		e.conns[c] = e.Clock.Awake()
	case http.StateActive:
		e.conns[c] = 0
	case http.StateClosed, http.StateHijacked:
		delete(e.conns, c)
	}
}

// routes returns the handler of all requests that tasks can send; `lanjobs help tasks` describes them.
func (e *Endpoint) routes() http.Handler {
	mux := http.NewServeMux()
	for pattern, h := range map[string]handler{
		"GET /v1/task":                  e.getTask,
		"GET /v1/lease":                 e.getLease,
		"POST /v1/lease":                e.leased(e.confirmLease), // for `lanjobs task guard`
		"GET /v1/checkpoint":            e.getCheckpoint,
		"PUT /v1/checkpoint":            e.leased(e.putCheckpoint),
		"GET /v1/range":                 e.getRange,
		"PUT /v1/range":                 e.leased(e.putRange),
		"POST /v1/progress":             e.leased(e.postProgress),
		"PUT /v1/outputs/{name}":        e.leased(e.putOutput),
		"POST /v1/results":              e.leased(e.postResults),
		"GET /v1/inputs/{stage}":        e.getInputs,
		"GET /v1/inputs/{stage}/{name}": e.getInputs,
		"GET /v1/state/{key...}":        e.getState,
		"PUT /v1/state/{key...}":        e.leased(e.putState),
		"POST /v1/defer":                e.leased(e.postDefer),
		"/": func(_ http.ResponseWriter, req *http.Request) error {
			return task.NewProblem(task.ErrNotFound, "no "+req.Method+" "+req.URL.Path, "lanjobs help tasks lists all requests")
		},
	} {
		mux.Handle(pattern, e.answer(h))
	}
	return refuseOddPaths(mux)
}

// handler is an HTTP handler that returns an error. Endpoint.answer turns the error into the HTTP response.
type handler func(w http.ResponseWriter, req *http.Request) error

// answer runs a handler if the request has the task's secret. On Unix there is no secret, because only the task's user can open the socket.
func (e *Endpoint) answer(h handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if e.Secret != "" && subtle.ConstantTimeCompare([]byte(req.Header.Get("Authorization")), []byte("Bearer "+e.Secret)) != 1 {
			writeProblem(w, task.NewProblem(task.ErrNotAllowed, "no valid token", "send Authorization: Bearer with LANJOBS_TOKEN"))
			return
		}
		if err := h(w, req); err != nil {
			writeProblem(w, err)
		}
	})
}

// leased runs a handler only while the lease is valid by this machine's clock. Later writes would be refused anyway, and the task must not
// wait for the network to learn that.
func (e *Endpoint) leased(h handler) handler {
	return func(w http.ResponseWriter, req *http.Request) error {
		if d, ok := e.Backend.Lease(e.Info.ExecutionID); !ok || e.Clock.Boot() >= d.End {
			return task.ErrStaleToken
		}
		return h(w, req)
	}
}

// Backend answers the requests that a running task sends to its socket. The worker implements it. All errors are *task.Problem or wrap
// errors of package task: ErrStaleToken becomes 409 lease_lost, ErrNoLeader becomes 503 with Retry-After.
type Backend interface {
	// Lease returns the deadlines of a lease, and whether it is still valid according to this machine's clock. It does not ask the leader.
	Lease(x task.ExecutionID) (task.Deadlines, bool)
	// Checkpoint saves a checkpoint and returns its sequence number when a majority has stored it.
	Checkpoint(ctx context.Context, a *task.Assignment, data []byte) (uint64, error)
	// LastCheckpoint returns the newest accepted checkpoint, or nil.
	LastCheckpoint(a *task.Assignment) *task.Checkpoint
	Progress(ctx context.Context, a *task.Assignment, text string) error
	// Output and StatePut take the request id that the task sent, or "".
	Output(ctx context.Context, a *task.Assignment, kv task.KV, request task.RequestID) error
	Inputs(ctx context.Context, a *task.Assignment, stage, name string, missing bool) ([]task.Input, error)
	StateGet(ctx context.Context, a *task.Assignment, key string) (value []byte, version uint64, err error)
	StatePut(ctx context.Context, a *task.Assignment, key string, value []byte, ifVersion *uint64, request task.RequestID) (version uint64, err error)
	// Range reports that the task has not started the numbers from cursor on, and returns the range that the shard has now. If cursor is
	// nil, it only asks for the range.
	Range(ctx context.Context, a *task.Assignment, cursor *int64, request task.RequestID) (task.ShardRange, error)
	// Confirm renews the lease with a majority now (lanjobs task guard).
	Confirm(ctx context.Context, a *task.Assignment) (task.Deadlines, error)
	// Defer ends the attempt so that it is run again after wait, on another machine if possible.
	Defer(ctx context.Context, a *task.Assignment, wait task.Millis) error
}

// refuseOddPaths returns an error for paths that a mux would answer with a redirect. curl -f treats a redirect as success, although nothing
// was done.
func refuseOddPaths(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if p := req.URL.EscapedPath(); p != "/" && path.Clean(p) != strings.TrimSuffix(p, "/") {
			writeProblem(w, task.NewProblem(task.ErrInvalid, fmt.Sprintf("the path %.80q has an empty part, or a part that is . or ..", p), "write a / in a key as %2F"))
			return
		}
		h.ServeHTTP(w, req)
	})
}

func writeProblem(w http.ResponseWriter, err error) {
	var tooLong *http.MaxBytesError
	if errors.As(err, &tooLong) {
		err = task.NewProblem(task.ErrTooLarge, "the body is larger than allowed", "store the data elsewhere and send its name")
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		err = task.NewProblem(task.ErrNoLeader, "no answer in time", "repeat the request")
	}
	p := *task.Explain(err)
	status := statusOf(p.Code)
	if p.Code == task.Explain(task.ErrStaleToken).Code {
		p.Code = client.LeaseLost
		p.Hint = "stop now: another execution may own this shard"
	}
	if status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(p) // fails only if the client has disconnected
}

// statusOf returns the HTTP status of an error code. 409 always means that the lease is lost, because scripts stop when they get it. So a
// changed version is 412.
func statusOf(code string) int {
	switch code {
	case "stale_token":
		return http.StatusConflict
	case "conflict":
		return http.StatusPreconditionFailed
	case "not_found":
		return http.StatusNotFound
	case "invalid":
		return http.StatusBadRequest
	case "not_allowed":
		return http.StatusForbidden
	case "too_large":
		return http.StatusRequestEntityTooLarge
	case "no_leader":
		return http.StatusServiceUnavailable
	}
	return http.StatusInternalServerError
}

func writeJSON(w http.ResponseWriter, v any) error {
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(v)
}

func writeText(w http.ResponseWriter, text string) error {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, err := io.WriteString(w, text)
	return err
}

func readBody(w http.ResponseWriter, req *http.Request, limit int64) ([]byte, error) {
	return io.ReadAll(http.MaxBytesReader(w, req.Body, limit))
}
