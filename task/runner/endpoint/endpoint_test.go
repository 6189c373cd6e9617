//go:build unix

package endpoint

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/system/sysclock"
)

type leasedForever struct{ Backend }

func (leasedForever) Lease(task.ExecutionID) (task.Deadlines, bool) {
	return task.Deadlines{Kill: 1 << 62, End: 1 << 62}, true
}

func (leasedForever) LastCheckpoint(*task.Assignment) *task.Checkpoint { return nil }

// A task that never closes its connections must not use up the node's file descriptors.
func TestTaskThatLeavesItsConnectionsOpen(t *testing.T) {
	dir, err := os.MkdirTemp("", "lj") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := os.Mkdir(filepath.Join(dir, "n"), 0o700); err != nil {
		t.Fatal(err)
	}
	e, err := Open(Config{Backend: leasedForever{}, Clock: sysclock.New(), Log: slog.New(slog.DiscardHandler), Assignment: &task.Assignment{},
		Paths: files.Paths{Socket: filepath.Join(dir, "x")}})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	e.Begin(taskclient.TaskInfo{})
	for i := range maxTaskConns + 30 {
		c := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", e.Paths.Socket)
		}}}
		defer c.CloseIdleConnections()
		reply, err := c.Get("http://task/v1/lease")
		if err != nil {
			t.Fatalf("connection %d: %v", i, err)
		}
		_, err = io.Copy(io.Discard, reply.Body)
		if err = errors.Join(err, reply.Body.Close()); err != nil || reply.StatusCode != 200 {
			t.Fatalf("connection %d: %d %v", i, reply.StatusCode, err)
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.conns) > maxTaskConns {
		t.Errorf("%d connections are open", len(e.conns))
	}
}

// The socket exists while the task is being prepared, when its folder is not known yet. The request's context has ended, as it does
// when a client such as nc closes its sending side and waits for the answer.
func TestRequestWaitsUntilTheTaskIsPrepared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := &Endpoint{Backend: leasedForever{}, Clock: sysclock.New(), Assignment: &task.Assignment{}, ctx: t.Context(), begun: make(chan struct{})}
		reply := httptest.NewRecorder()
		sent, halfClose := context.WithCancel(t.Context())
		halfClose()
		go e.routes().ServeHTTP(reply, httptest.NewRequestWithContext(sent, "GET", "/v1/task", nil))
		synctest.Wait()
		e.Begin(taskclient.TaskInfo{Workdir: "/films"})
		synctest.Wait()
		if !strings.Contains(reply.Body.String(), `"workdir":"/films"`) {
			t.Errorf("%d %s", reply.Code, reply.Body)
		}
	})
}
