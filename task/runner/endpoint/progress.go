package endpoint

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/async"
)

func (e *Endpoint) postProgress(req *http.Request, body []byte) (any, error) {
	text, err := progressText(string(body))
	if err != nil {
		return nil, err
	}
	e.SignOfLife()
	return nil, e.sendProgress(text, req)
}

// sendProgress sends progress to the backend at most once a second. Newer progress replaces progress that is waiting.
func (e *Endpoint) sendProgress(text string, req *http.Request) error {
	e.mu.Lock()
	switch {
	case e.closed:
		e.mu.Unlock()
		return task.ErrStaleFence
	case e.throttled:
		e.progress = &text
		e.mu.Unlock()
		return nil
	}
	e.throttled = true
	e.wg.Go(e.sendWaitingProgress)
	e.mu.Unlock()
	return e.Backend.Progress(req.Context(), e.Assignment, text)
}

func (e *Endpoint) sendWaitingProgress() {
	for async.Sleep(e.ctx, e.Clock, time.Second) {
		e.mu.Lock()
		text := e.progress
		e.progress = nil
		e.throttled = text != nil
		e.mu.Unlock()
		if text == nil {
			return
		}
		if err := e.Backend.Progress(e.ctx, e.Assignment, *text); err != nil {
			e.Log.Debug("cannot report progress", "execution", e.info.ExecutionID, "error", err)
		}
	}
}

// progressText parses the progress that a task sends: "40%", "3/10", "done=3&total=10" or "percent=40", each with an optional text ("3/10
// encoding", "done=3&total=10&text=encoding"), or only a text. The result is for example "3/10 encoding".
func progressText(body string) (string, error) {
	body = strings.TrimSpace(body)
	form, err := url.ParseQuery(body)
	hasKnownField := form.Has("done") || form.Has("percent") || form.Has("text")
	isForm := err == nil && hasKnownField
	text := body
	if isForm {
		var parts []string
		switch {
		case form.Has("done") && form.Has("total"):
			parts = append(parts, form.Get("done")+"/"+form.Get("total"))
		case form.Has("done"):
			parts = append(parts, form.Get("done"))
		case form.Has("percent"):
			parts = append(parts, strings.TrimSuffix(form.Get("percent"), "%")+"%")
		}
		text = strings.Join(append(parts, form.Get("text")), " ")
	}
	text = task.OneLine(text)
	if text == "" {
		return "", task.NewProblem(task.ErrInvalid, "the progress text is empty", "send 40%, 3/10 or done=3&total=10")
	}
	return text, nil
}

// currentRange returns the range that this node knows for the shard, or nil in a stage without ranges.
//
// A task works through its range from the start. PUT /v1/range tells the leader the first number that the task has not started. Other
// shards may then get the rest of the range, and the answer has the new end. The last answer is stored on disk for a restart of the node.
// The leader is asked again only if an answer was lost.
func (e *Endpoint) currentRange() *task.ShardRange {
	if e.Assignment.Range == nil {
		return nil
	}
	var stored task.ShardRange
	if text, err := files.ReadRegular(e.Paths.Range, 256); err == nil && json.Unmarshal(text, &stored) == nil {
		return &stored
	}
	return e.Assignment.Range
}

// getRange returns the range of numbers that the shard must process. It asks the leader if the stored range may be outdated. Without a
// leader it returns the stored range, which is never too small.
func (e *Endpoint) getRange(req *http.Request) (any, error) {
	e.ranging.Lock()
	defer e.ranging.Unlock()
	have := e.currentRange()
	if have == nil {
		return nil, noRange()
	}
	if e.rangeUnsure {
		switch now, err := e.Backend.Range(req.Context(), e.Assignment, nil, ""); {
		case err == nil:
			e.keepRange(now)
			have = &now
		case !errors.Is(err, task.ErrNoLeader):
			return nil, err
		}
	}
	return have, nil
}

func (e *Endpoint) putRange(req *http.Request, body []byte) (any, error) {
	request, err := requestID(req.Header)
	if err != nil {
		return nil, err
	}
	text := strings.TrimPrefix(strings.TrimSpace(string(body)), "cursor=")
	cursor, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return nil, task.NewProblem(task.ErrInvalid, fmt.Sprintf("%.80q is not a whole number", text), "send the first number that the task has not started")
	}
	e.SignOfLife()
	e.ranging.Lock()
	defer e.ranging.Unlock()
	if e.Assignment.Range == nil {
		return nil, noRange()
	}
	e.rangeUnsure = true
	now, err := e.Backend.Range(req.Context(), e.Assignment, &cursor, request)
	if err != nil {
		return nil, err
	}
	e.keepRange(now)
	return now, nil
}

// keepRange stores the shard's range as the leader last returned it. The caller holds the ranging mutex.
func (e *Endpoint) keepRange(now task.ShardRange) {
	text, _ := json.Marshal(now) // encoding two numbers cannot fail
	if err := files.WriteWhole(e.Paths.Range, text, 0o600); err != nil {
		e.Log.Warn("cannot store the range of a task", "execution", e.info.ExecutionID, "error", err)
		return // the stored range stays marked as outdated, so the next read asks the leader
	}
	e.rangeUnsure = false
}

func noRange() error {
	return task.NewProblem(task.ErrNotFound, "this task has no range", "give the stage a range in the job file, for example shards: {range: 0-999999, size: 10000}")
}
