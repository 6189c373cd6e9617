package taskclient

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// Client sends requests from inside a running task to its node; the commands `lanjobs task …` use it. If the node or the leader does not
// answer, it repeats a request until shortly before the lease ends. Its errors are *task.Problem; a lost lease is task.ErrStaleFence.
type Client struct {
	http     *http.Client
	base     string
	token    string
	stopFile string
	dir      string // private directory of the attempt, which is removed after its end
	clock    task.Clock
	began    task.Boot
	deadline task.Boot     // the last known end of the lease; 0 if it is unknown
	margin   time.Duration // requests are repeated until this long before deadline
}

// New returns a Client for the task that this process belongs to. It reads the address from the environment.
func New(getenv func(string) string, clock task.Clock) (*Client, error) {
	c := &Client{base: getenv("LANJOBS_URL"), token: getenv("LANJOBS_TOKEN"), stopFile: getenv("LANJOBS_STOP"), dir: getenv("LANJOBS_DIR"), clock: clock, began: clock.Boot()}
	if socket := getenv("LANJOBS_SOCKET"); socket != "" {
		c.base = "http://task"
		c.http = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		}}}
		return c, nil
	}
	if c.base == "" {
		return nil, task.NewProblem(task.ErrInvalid, "this command is not running inside a task: neither LANJOBS_SOCKET nor LANJOBS_URL is set",
			"use lanjobs task only in the script or command of a job")
	}
	c.http = &http.Client{Transport: &http.Transport{}}
	return c, nil
}

// Info returns what the node knows about the task.
func (c *Client) Info(ctx context.Context) (TaskInfo, error) {
	return doJSON[TaskInfo](ctx, c, http.MethodGet, "task", nil, nil)
}

// CheckpointReply is the answer to PUT /v1/checkpoint.
type CheckpointReply struct {
	Seq  uint64 `json:"seq"`
	Note string `json:"note,omitempty"` // why the earlier checkpoint stays, if it does
}

// SaveCheckpoint saves a checkpoint, and waits until a majority of the voters has stored it.
func (c *Client) SaveCheckpoint(ctx context.Context, data []byte) (CheckpointReply, error) {
	return doJSON[CheckpointReply](ctx, c, http.MethodPut, "checkpoint", data, nil)
}

// Checkpoint returns the last accepted checkpoint; ok is false if there is none.
func (c *Client) Checkpoint(ctx context.Context) (data []byte, ok bool, err error) {
	r, err := c.do(ctx, http.MethodGet, "checkpoint", nil, nil)
	if err != nil || r.status == http.StatusNoContent {
		return nil, false, err
	}
	return r.body, true, nil
}

// Progress reports how far the task is: "40%" or "3/10", with an optional text.
func (c *Client) Progress(ctx context.Context, done, text string) error {
	_, err := c.do(ctx, http.MethodPost, "progress", []byte(strings.TrimSpace(done+" "+text)), nil)
	return err
}

// Lease asks the node, not the leader, about the lease. It returns an error if the lease is lost or ends in less than need. Before that it
// tries one renewal, because an automatic lease is short until its task asks for more.
func (c *Client) Lease(ctx context.Context, need time.Duration) (LeaseInfo, error) {
	l, err := c.lease(ctx, http.MethodGet, need)
	if err == nil || !l.Valid {
		return l, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		async.Sleep(ctx, c.clock, renewalWait)
		cancel()
	}()
	if renewed, err := c.Confirm(ctx, need); err == nil || renewed.Valid {
		return renewed, err
	}
	return l, err
}

// renewalWait is how long Lease waits for a renewal.
const renewalWait = 5 * time.Second

// Confirm has the cluster renew the task's lease now. It returns an error if the lease is lost or has less time left than need.
func (c *Client) Confirm(ctx context.Context, need time.Duration) (LeaseInfo, error) {
	return c.lease(ctx, http.MethodPost, need)
}

func (c *Client) lease(ctx context.Context, method string, need time.Duration) (LeaseInfo, error) {
	l, err := doJSON[LeaseInfo](ctx, c, method, "lease", nil, nil)
	switch left := l.remaining(); {
	case err != nil:
	case !l.Valid:
		err = task.NewProblem(task.ErrStaleFence, "the lease is lost", "stop the task now: it may already run on another machine")
	case left < need:
		err = task.NewProblem(task.ErrStaleFence, fmt.Sprintf("the lease ends in %s, but %s are needed", left.Round(time.Millisecond), need), "")
	}
	return l, err
}

// Output sets an output of the task. It also sends one that is not allowed, because the node must know that the task has lost it.
func (c *Client) Output(ctx context.Context, name, value string) error {
	const enoughToRefuse = task.MaxOutputBytes + len("\n") + 1 // the node would close the connection during a long body
	body := []byte(value[:min(len(value), enoughToRefuse)])
	_, err := c.do(ctx, http.MethodPut, "outputs/"+url.PathEscape(name), body, newRequest())
	if refusal := CheckOutput(task.KV{Name: name, Value: value}); err != nil && refusal != nil {
		return task.Explain(refusal) // it has the whole size
	}
	return err
}

// SaveResults saves files in the directory of the task, and returns when a second machine has them.
func (c *Client) SaveResults(ctx context.Context, paths []string) error {
	names, outside := c.namesOf(paths)
	if len(outside) > 0 {
		return task.NewProblem(task.ErrInvalid, task.ShowFile(outside[0])+" is not in the directory of the task", "results must be below $LANJOBS_DIR")
	}
	return c.postNames(ctx, "results", names)
}

// NoteFetched tells the node that some files are copies of results in the cluster. Only those in the directory of the task matter.
func (c *Client) NoteFetched(ctx context.Context, paths []string) error {
	names, _ := c.namesOf(paths)
	if len(names) == 0 {
		return nil
	}
	return c.postNames(ctx, "fetched", names)
}

// namesOf returns the names that files have in the directory of the task, and the paths of those that are not in it.
func (c *Client) namesOf(paths []string) (names, outside []string) {
	top, _ := filepath.EvalSymlinks(c.dir)
	for _, path := range paths {
		abs, _ := filepath.Abs(path)
		dir, _ := filepath.EvalSymlinks(filepath.Dir(abs))
		name, err := filepath.Rel(top, filepath.Join(dir, filepath.Base(abs)))
		if err != nil || !filepath.IsLocal(name) {
			outside = append(outside, path)
			continue
		}
		names = append(names, filepath.ToSlash(name))
	}
	return names, outside
}

func (c *Client) postNames(ctx context.Context, route string, names []string) error {
	body, err := json.Marshal(names)
	if err == nil {
		_, err = c.do(ctx, http.MethodPost, route, body, nil)
	}
	return err
}

// Input returns the output STAGE.NAME of an earlier stage, one value for each shard that has it.
func (c *Client) Input(ctx context.Context, stageDotName string) ([]string, error) {
	stage, name, ok := strings.Cut(stageDotName, ".")
	if !ok || stage == "" || name == "" {
		return nil, task.NewProblem(task.ErrInvalid, fmt.Sprintf("input name %q must have the form STAGE.NAME", stageDotName), paste.Command("lanjobs task input init.step"))
	}
	r, err := c.do(ctx, http.MethodGet, "inputs/"+url.PathEscape(stage)+"/"+url.PathEscape(name), nil, nil)
	if err != nil || len(r.body) == 0 {
		return nil, err
	}
	return strings.Split(strings.TrimSuffix(string(r.body), "\n"), "\n"), nil
}

// Inputs returns all outputs of an earlier stage in shard order. If missing is set, it returns the shards that did not succeed instead.
func (c *Client) Inputs(ctx context.Context, stage string, missing bool) ([]task.Input, error) {
	path := "inputs/" + url.PathEscape(stage)
	if missing {
		path += "?missing=1"
	}
	return doJSON[[]task.Input](ctx, c, http.MethodGet, path, nil, http.Header{"Accept": {"application/json"}})
}

// StateGet returns the value of a key of the job, and its version for StatePut.
func (c *Client) StateGet(ctx context.Context, key string) (value []byte, version uint64, err error) {
	r, err := c.do(ctx, http.MethodGet, "state/"+url.PathEscape(key), nil, nil)
	if err != nil {
		return nil, 0, err
	}
	version, err = strconv.ParseUint(strings.Trim(r.header.Get("ETag"), `"`), 10, 64)
	return r.body, version, err
}

// StatePut sets a key of the job. With ifVersion it fails with task.ErrConflict if the key has another version; version 0 means that the
// key must not exist.
func (c *Client) StatePut(ctx context.Context, key string, value []byte, ifVersion *uint64) (version uint64, err error) {
	h := newRequest()
	if ifVersion != nil {
		h.Set("If-Match", ETag(*ifVersion))
	}
	reply, err := doJSON[struct{ Version uint64 }](ctx, c, http.MethodPut, "state/"+url.PathEscape(key), value, h)
	return reply.Version, err
}

// Defer returns the shard to the cluster, which runs it again after wait. The node stops this task soon after.
func (c *Client) Defer(ctx context.Context, wait time.Duration) error {
	_, err := c.do(ctx, http.MethodPost, "defer", []byte(wait.String()), nil)
	return err
}

// Close closes the connection to the node.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// TaskInfo is the answer to GET /v1/task: the variables of the environment, and whether the task must stop.
type TaskInfo struct {
	JobID         task.JobID       `json:"job_id"`
	JobName       string           `json:"job_name"`
	Stage         string           `json:"stage"`
	Shard         int              `json:"shard"`
	Shards        int              `json:"shards"`
	Item          string           `json:"item"`
	Range         *task.ShardRange `json:"range,omitempty"` // the current range of the shard; end is exclusive
	Attempt       int              `json:"attempt"`
	ExecutionID   task.ExecutionID `json:"execution_id"`
	Fence         task.Fence       `json:"fence"`
	Node          string           `json:"node"`
	Queue         string           `json:"queue"`
	ScheduledFor  string           `json:"scheduled_for"`
	AfterJobID    task.JobID       `json:"after_job_id"`
	Dir           string           `json:"dir"`
	Workdir       string           `json:"workdir"`
	CheckpointSeq uint64           `json:"checkpoint_seq"` // sequence number of the last checkpoint; 0 if there is none
	Stop          string           `json:"stop"`           // why the task must stop, or "" if it may continue
}

// LeaseInfo is the answer to GET and POST /v1/lease. RemainingSeconds is the time until the task is killed.
type LeaseInfo struct {
	Valid            bool       `json:"valid"`
	RemainingSeconds float64    `json:"remaining_seconds"`
	Fence            task.Fence `json:"fence"`
}

func (l LeaseInfo) remaining() time.Duration {
	return time.Duration(l.RemainingSeconds * float64(time.Second))
}

// LeaseLost is the error code that tasks get for task.ErrStaleFence.
const LeaseLost = "lease_lost"

// ETag formats a version or checkpoint number for an ETag header.
func ETag(version uint64) string { return strconv.Quote(strconv.FormatUint(version, 10)) }

// CheckOutput checks the name, size and encoding of a task's output. A value may have several lines, from which a later stage can create
// shards (shards: {from: …}).
func CheckOutput(kv task.KV) error {
	switch {
	case strings.Contains(kv.Name, "="):
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("output name %.80q is not allowed", kv.Name), "write a space between the name and the value, not =")
	case !names.ValidOutput(kv.Name):
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("output name %.80q is not allowed", kv.Name), fmt.Sprintf("use at most %d letters, digits, underscores, hyphens and dots", task.MaxNameLength))
	case len(kv.Value) > task.MaxOutputBytes:
		return task.NewProblem(task.ErrTooLarge, fmt.Sprintf("output %s has %d bytes, but at most %d are allowed", kv.Name, len(kv.Value), task.MaxOutputBytes), "save the data in a file and use the file's name as the output")
	case !utf8.ValidString(kv.Value) || strings.ContainsAny(kv.Value, "\x00\r"):
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("output %s is not UTF-8 text, or contains a NUL or CR character", kv.Name), "save the data in a file and use the file's name as the output")
	}
	return nil
}

// Range returns the current range of the shard; its end is exclusive.
func (c *Client) Range(ctx context.Context) (task.ShardRange, error) {
	return doJSON[task.ShardRange](ctx, c, http.MethodGet, "range", nil, nil)
}

// SetCursor reports that the task has not started the numbers from cursor on. It returns the new range of the shard, whose end may be lower
// because another machine got the rest.
func (c *Client) SetCursor(ctx context.Context, cursor int64) (task.ShardRange, error) {
	return doJSON[task.ShardRange](ctx, c, http.MethodPut, "range", strconv.AppendInt(nil, cursor, 10), newRequest())
}

// Next finishes the item that the task is working on, and returns another. ok is false if none is left.
func (c *Client) Next(ctx context.Context) (item string, ok bool, err error) {
	r, err := c.do(ctx, http.MethodPost, "next", nil, newRequest())
	if err != nil || r.status == http.StatusNoContent {
		return "", false, err
	}
	return string(r.body), true, nil
}
