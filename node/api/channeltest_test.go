package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport"
)

// The leader waits 10 seconds for a silent service. The member that was asked must wait for its answer, and must not send the test again.
func TestASlowChannelIsNotTakenForASilentLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newCluster(t)
		l.ask("PUT", "/v1/channels/phone", `{"url":"https://ntfy.example/topic"}`).ok(nil)
		f, tries := follower(t, l), 0
		f.forward = func(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error) {
			tries++
			select {
			case <-time.After(10 * time.Second):
				return l.api.ServeForwarded(ctx, r)
			case <-ctx.Done():
				return nil, context.Cause(ctx)
			}
		}
		if a := f.ask("POST", "/v1/channels/phone/test", "{}"); a.status != 200 || tries != 1 {
			t.Errorf("%d after %d tries: %s", a.status, tries, a.body)
		}
	})
}
