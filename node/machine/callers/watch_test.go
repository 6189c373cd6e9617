package callers

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

// cluster is a made-up API with a running Watch. No process holds a lock, so each of its jobs is an orphan.
type cluster struct {
	watch  *Watch
	prefix string

	mu        sync.Mutex
	jobs      []apitype.TiedJob
	isStale   bool
	afterList func()
	lists     int
	cancelled []task.JobID
}

func startCluster(t *testing.T, orphans ...task.JobID) *cluster {
	dataDir := t.TempDir()
	c := &cluster{prefix: createAndOpen(t, dataDir, testNode).prefix, afterList: func() {}}
	for _, id := range orphans {
		c.add(id)
	}
	api := &apitest.Fake{}
	api.Reply(apitype.ListTiedJobs, func(*http.Request) apitype.List[apitype.TiedJob] {
		defer c.afterList()
		c.lists++
		return apitype.List[apitype.TiedJob]{Items: slices.Clone(c.jobs)}
	})
	api.Reply(apitype.CancelJob, func(r *http.Request) apitype.JobView {
		id := task.JobID(r.PathValue("ref"))
		c.cancelled = append(c.cancelled, id)
		c.jobs = slices.DeleteFunc(c.jobs, func(job apitype.TiedJob) bool { return job.ID == id })
		return apitype.JobView{}
	})
	serve := func(w http.ResponseWriter, r *http.Request) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.isStale {
			w.Header().Set(transport.HeaderStale, "1")
		}
		api.ServeHTTP(w, r)
	}
	c.watch = NewWatch(Config{DataDir: dataDir, Node: testNode, API: http.HandlerFunc(serve), HasLeader: func() bool { return true },
		Clock: sysclock.New(), Log: slog.New(slog.DiscardHandler)})
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = c.watch.Run(ctx) })
	t.Cleanup(running.Wait)
	t.Cleanup(stop)
	return c
}

func (c *cluster) add(id task.JobID) task.RequestID {
	caller := task.RequestID(c.prefix + "1")
	c.jobs = append(c.jobs, apitype.TiedJob{ID: id, Caller: caller})
	return caller
}

// submit adds a job as a command does, after the Watch has paused.
func (c *cluster) submit(id task.JobID) {
	r := httptest.NewRequest(http.MethodGet, apitype.CheckHealth.Path, nil)
	r.Header.Set(transport.HeaderRequestID, string(c.add(id)))
	c.watch.ServeHTTP(httptest.NewRecorder(), r)
}

func (c *cluster) expectAfter(t *testing.T, d time.Duration, want ...task.JobID) {
	t.Helper()
	synctest.Sleep(d)
	if !slices.Equal(c.cancelled, want) {
		t.Errorf("got the cancelled jobs %v, want %v", c.cancelled, want)
	}
}

func TestWatchLooksAtItsStartAndAfterASubmit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, "before")
		c.expectAfter(t, time.Minute, "before")
		lists := c.lists
		c.expectAfter(t, time.Hour, "before")
		if c.lists != lists {
			t.Errorf("got %d requests in an idle hour, want none", c.lists-lists)
		}
		c.submit("later")
		c.expectAfter(t, sweepEvery, "before", "later")
	})
}

func TestWatchCancelsNothingByAnOldCopyOfTheLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t)
		synctest.Wait()
		c.isStale = true
		c.submit("step")
		c.expectAfter(t, time.Minute)
		c.mu.Lock()
		c.isStale = false
		c.mu.Unlock()
		c.expectAfter(t, sweepEvery, "step")
	})
}

func TestWatchSparesAJobThatHasEndedBeforeItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t)
		synctest.Wait()
		c.afterList = func() { c.jobs = nil }
		c.submit("step")
		c.expectAfter(t, time.Minute)
	})
}

func TestWatchCancelsOnlyTheOrphanAmongOtherJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t)
		synctest.Wait()
		c.jobs = []apitype.TiedJob{{ID: "alive", Caller: task.RequestID(c.prefix + "no offset")}} // in doubt, a caller lives
		c.submit("orphan")
		c.expectAfter(t, time.Minute, "orphan")
	})
}
