package endpoint

import (
	"cmp"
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
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
)

type Config struct {
	Backend     Backend
	Clock       task.Clock
	Log         *slog.Logger
	Assignment  *task.Assignment
	Paths       files.Paths
	Owner       files.Owner // the user that the task runs as
	URL         string      // on Windows, the endpoint's address before the node restarted; "" for a new task
	Secret      string      // Windows: the token that requests must have
	Resumed     bool        // the node has restarted since the task started
	SignOfLife  func()      // called when the task reports progress or saves a checkpoint, which its guard process cannot see
	SaveResults func(ctx context.Context, names []string) error
	Fetched     func(names []string) // called with the files that lanjobs get has written into the task's directory
	// SaveCheckpoint stores a checkpoint with all that belongs to it.
	SaveCheckpoint func(context.Context, taskclient.CheckpointRequest) (taskclient.CheckpointReply, error)
	// Next passes the task's next item to answer, unless none is left. ItemBegins restarts the task's time limits.
	Next       func(ctx context.Context, request task.RequestID, answer func(item string) error) error
	ItemBegins func()
	Spare      *Spare // a socket to use instead of a new one; may be nil
}

// Endpoint serves the HTTP requests of one running task. After a restart the node opens it again at the same address.
type Endpoint struct {
	Config
	socket *Spare
	ctx    context.Context // canceled by Close
	cancel context.CancelFunc
	wg     sync.WaitGroup

	info  taskclient.TaskInfo
	begun chan struct{} // closed when info is set

	saving   sync.Mutex // held while a checkpoint is written to disk
	savedSeq uint64
	hasSaved atomic.Bool // the task has asked to save a checkpoint

	ranging     sync.Mutex // serializes the requests that read or change the shard's range
	rangeUnsure bool       // the stored range may be outdated, because a response of the leader was lost

	mu          sync.Mutex
	closed      bool
	watchesFile bool                       // WatchCheckpointFile was called
	server      *http.Server               // nil until the first caller comes
	conns       map[net.Conn]time.Duration // when each connection became idle, by Clock.Awake; 0 while it is busy
	throttled   bool                       // progress was sent less than a second ago, so newer progress waits
	progress    *string
}

// Open starts to listen. On Windows it sets URL and Secret, which the task needs. Requests wait until Begin is called.
func Open(cfg Config) (*Endpoint, error) {
	e := &Endpoint{Config: cfg, begun: make(chan struct{}), rangeUnsure: cfg.Resumed, conns: map[net.Conn]time.Duration{}}
	e.ctx, e.cancel = context.WithCancel(context.Background())
	if err := e.listen(); err != nil {
		e.cancel()
		return nil, err
	}
	return e, nil
}

// Begin lets the endpoint answer for a task whose preparation is complete. It must be called at most once.
func (e *Endpoint) Begin(info taskclient.TaskInfo) {
	e.info = info
	close(e.begun)
}

// serve answers the requests on a listener in the background, unless the endpoint is closed.
func (e *Endpoint) serve(l net.Listener) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	server := &http.Server{Handler: e.routes(), ReadHeaderTimeout: time.Minute, ErrorLog: slog.NewLogLogger(e.Log.Handler(), slog.LevelDebug),
		BaseContext: func(net.Listener) context.Context { return e.ctx }, ConnState: e.limitConns}
	e.server = server
	e.wg.Go(func() { _ = server.Serve(l) }) // Serve returns when the endpoint is closed
}

// Close closes the socket, cancels running requests and closes all connections.
func (e *Endpoint) Close() { e.Leave().Close() }

// Leave cancels the running requests and closes all connections, but returns the socket for another endpoint. It returns nil if there is
// none, as on every later call.
func (e *Endpoint) Leave() *Spare {
	e.mu.Lock()
	socket, server := e.socket, e.server
	e.closed, e.socket = true, nil
	e.mu.Unlock()
	e.cancel()
	if server != nil {
		_ = server.Close() // the listener may already be closed
	}
	e.wg.Wait()
	return socket
}

// maxTaskConns limits the open connections from one task to the node. Without a limit, a task that leaks connections could use up
// the node's file descriptors and block other tasks.
const maxTaskConns = 128

// limitConns limits the number of connections. If there are too many, it closes the one that was idle for the longest time, or the new one if
// all are busy.
func (e *Endpoint) limitConns(c net.Conn, s http.ConnState) {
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
		"POST /v1/lease":                e.leased(e.confirmLease, 1024), // `lanjobs task guard` sends this request
		"GET /v1/checkpoint":            e.getCheckpoint,
		"PUT /v1/checkpoint":            e.explainLargeText(e.leased(e.putCheckpoint, task.MaxCheckpointBytes)),
		"GET /v1/range":                 e.getRange,
		"PUT /v1/range":                 e.leased(e.putRange, 256),
		"POST /v1/next":                 e.leased(e.postNext, 0),
		"POST /v1/progress":             e.leased(e.postProgress, 4*task.MaxMessageLength),
		"PUT /v1/outputs/{name}":        e.tellingRefusals(e.leased(e.putOutput, task.MaxOutputBytes+1)),
		"POST /v1/results":              e.leased(e.postResults, 1<<20),
		"POST /v1/fetched":              e.leased(e.postFetched, 8<<20), // `lanjobs get` sends this request
		"GET /v1/inputs/{stage}":        e.getInputs,
		"GET /v1/inputs/{stage}/{name}": e.getInputs,
		"GET /v1/state/{key...}":        e.getState,
		"PUT /v1/state/{key...}":        e.leased(e.putState, task.MaxStateValueBytes),
		"POST /v1/defer":                e.leased(e.postDefer, 1024),
		"/": func(req *http.Request) (any, error) {
			return nil, task.NewProblem(task.ErrNotFound, "no "+req.Method+" "+req.URL.Path, "lanjobs help tasks lists all requests")
		},
	} {
		mux.Handle(pattern, e.answer(h))
	}
	return refuseOddPaths(mux)
}

// handler serves one request of a task. It returns a value for writeResponse, or an error for writeProblem.
type handler func(req *http.Request) (response any, err error)

// versioned is a response with an ETag header.
type versioned struct {
	version uint64
	body    any
}

// writeResponse writes nil as 204 No Content, a string as text, bytes unchanged, and other values as JSON. It ignores errors, which only mean
// that the task has disconnected.
func writeResponse(w http.ResponseWriter, response any) {
	switch r := response.(type) {
	case nil:
		w.WriteHeader(http.StatusNoContent)
	case streamed:
		r(w)
	case versioned:
		w.Header().Set("ETag", taskclient.ETag(r.version))
		writeResponse(w, r.body)
	case string:
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, r)
	case []byte:
		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = w.Write(r)
	default:
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(r)
	}
}

// answer runs a handler if the request has the task's secret. On Unix there is no secret, because only the task's user can open the socket.
func (e *Endpoint) answer(h handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if e.Secret != "" && subtle.ConstantTimeCompare([]byte(req.Header.Get("Authorization")), []byte("Bearer "+e.Secret)) != 1 {
			writeProblem(w, task.NewProblem(task.ErrNotAllowed, "the request has no valid token", "send Authorization: Bearer with LANJOBS_TOKEN"))
			return
		}
		if !async.Wait(e.ctx, e.begun) { // not the request's context, which ends when a client closes only its sending side
			writeProblem(w, e.ctx.Err())
		} else if response, err := h(req); err != nil {
			writeProblem(w, err)
		} else {
			writeResponse(w, response)
		}
	})
}

// leased returns a handler that calls write with the request's body of at most limit bytes. If the lease has expired by this machine's
// clock, the handler fails at once, so that the task need not wait for the leader to refuse the write.
func (e *Endpoint) leased(write func(req *http.Request, body []byte) (any, error), limit int64) handler {
	return func(req *http.Request) (any, error) {
		if d, ok := e.Backend.Lease(e.info.ExecutionID); !ok || e.Clock.Boot() >= d.End {
			return nil, task.ErrStaleFence
		}
		body, err := io.ReadAll(http.MaxBytesReader(nil, req.Body, limit))
		if err != nil {
			return nil, err
		}
		return write(req, body)
	}
}

// Backend answers the requests that a running task sends to its socket. The worker implements it. All errors are *task.Problem or wrap
// errors of package task: ErrStaleFence becomes 409 lease_lost, ErrNoLeader becomes 503 with Retry-After.
type Backend interface {
	// Lease returns the deadlines of a lease, and whether it is still valid according to this machine's clock. It does not ask the leader.
	Lease(x task.ExecutionID) (task.Deadlines, bool)
	// Checkpoint saves a checkpoint, waits until a majority of the voters has stored it, and returns its sequence number.
	Checkpoint(ctx context.Context, a *task.Assignment, save task.CheckpointSave) (uint64, error)
	// NoteCheckpointFile gives the job a warning that its task writes into the file LANJOBS_CHECKPOINT.
	NoteCheckpointFile(ctx context.Context, a *task.Assignment) error
	// NoteObstacle gives the job a warning that checkpoint_every does not save the task's state.
	NoteObstacle(ctx context.Context, a *task.Assignment, obstacle task.Obstacle) error
	// LastCheckpoint returns the newest accepted checkpoint, or nil.
	LastCheckpoint(a *task.Assignment) *task.Checkpoint
	Progress(ctx context.Context, a *task.Assignment, text string) error
	// In Output and StatePut, request is the id by which the leader recognizes retries, or "" if the task sent none.
	Output(ctx context.Context, a *task.Assignment, kv task.KV, request task.RequestID) error
	Inputs(ctx context.Context, a *task.Assignment, stage, name string, missing bool) ([]task.Input, error)
	StateGet(ctx context.Context, a *task.Assignment, key string) (value []byte, version uint64, err error)
	StatePut(ctx context.Context, a *task.Assignment, key string, value []byte, ifVersion *uint64, request task.RequestID) (version uint64, err error)
	// Range returns the range of numbers that the shard must process. If cursor is not nil, it also tells the leader the first number that
	// the task has not started.
	Range(ctx context.Context, a *task.Assignment, cursor *int64, request task.RequestID) (task.ShardRange, error)
	// Next tells the leader that the task has finished the current item, and takes the one at step.Position.
	Next(ctx context.Context, a *task.Assignment, step task.Step) (task.Handout, error)
	// Confirm renews the lease now and waits until a majority of the voters has stored the renewal.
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

// problemOf explains the error of a request.
func problemOf(err error) *task.Problem {
	if _, tooLong := errors.AsType[*http.MaxBytesError](err); tooLong {
		err = task.NewProblem(task.ErrTooLarge, "the request body is too large", "save the data in a file and send the file's name instead")
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		err = task.NewProblem(task.ErrNoLeader, "the leader did not answer in time", "repeat the request")
	}
	return task.Explain(err)
}

func writeProblem(w http.ResponseWriter, err error) {
	p := *problemOf(err)
	status := cmp.Or(statuses[p.Code], http.StatusInternalServerError)
	if p.Code == task.Explain(task.ErrStaleFence).Code {
		p.Code = taskclient.LeaseLost
		p.Hint = "stop the task now: it may already run on another machine"
	}
	if status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	text, _ := json.Marshal(p)                          // cannot fail for a Problem
	_, _ = w.Write(append(paste.PlainJSON(text), '\n')) // fails only if the client has disconnected
}

// statuses maps error codes to HTTP statuses. Task scripts treat 409 as a lost lease, so a version conflict uses 412.
var statuses = map[string]int{
	"stale_token": http.StatusConflict,
	"conflict":    http.StatusPreconditionFailed,
	"not_found":   http.StatusNotFound,
	"invalid":     http.StatusBadRequest,
	"not_allowed": http.StatusForbidden,
	"too_large":   http.StatusRequestEntityTooLarge,
	"no_leader":   http.StatusServiceUnavailable,
}
