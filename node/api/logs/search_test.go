package logs

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
)

// lostPeers are machines that have just lost their power.
type lostPeers struct{}

func (lostPeers) Members() []view.Member { return nil }

func (lostPeers) Call(ctx context.Context, _ task.NodeID, _ transport.Method, _, _ any) error {
	<-ctx.Done()
	return task.ErrNoLeader
}

func TestCommandOutlastsTheWaitForALostMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := sysclock.New()
		s := (&Reader{Clock: clock, Peers: lostPeers{}}).Search("x", 1)
		s.hosts["n1"] = &searchedHost{logHost: logHost{name: "nas"}}
		command, cancel := transport.WithStallTimeout(t.Context(), clock, 10*time.Second)
		defer cancel()
		if found, err := s.Run(command); err != nil || !strings.HasPrefix(found.Note, "nas does not answer") {
			t.Errorf("%+v, %v", found, err)
		}
	})
}
