package web

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport/memnet"
)

// No event tells of a lost machine during its first minute, and the next regular refresh would come too late.
func TestPagesReloadWhenAMachineFallsSilent(t *testing.T) {
	for lose, want := range map[bool]int{false: 1, true: 2} {
		synctest.Test(t, func(t *testing.T) {
			var lost atomic.Bool
			api := &fakeAPI{stream: make(chan string), replace: func(_, reply string) string {
				if lost.Load() {
					return reply
				}
				return strings.ReplaceAll(reply, `"state": "silent"`, `"state": "ready"`)
			}}
			defer close(api.stream)
			time.AfterFunc(2500*time.Millisecond, func() { lost.Store(lose) })
			ctx, cancel := context.WithTimeout(t.Context(), refreshEvery/2)
			defer cancel()
			w := httptest.NewRecorder()
			New(Config{API: api, Clock: memnet.NewClock(), Log: slog.New(slog.DiscardHandler)}).ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/live", nil))
			if got := strings.Count(w.Body.String(), "measured"); got != want {
				t.Errorf("lost: %t; %d reloads, want %d", lose, got, want)
			}
			if w.Header().Get("X-Accel-Buffering") != "no" {
				t.Error("nginx would buffer the stream")
			}
		})
	}
}
