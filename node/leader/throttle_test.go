package leader

import (
	"errors"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

var errTooMany = &task.RetryLaterError{Err: errors.New("too many")}

// withChat runs a test with the channel "chat". decide answers each message.
func withChat(t *testing.T, decide func(task.Notification) error, f func(alerting)) {
	withChannels(t, map[string]string{"chat": "https://chat"}, func(a alerting) {
		a.mu.Lock()
		a.decide = decide
		a.mu.Unlock()
		f(a)
	})
}

// wantQueued checks how many messages are not delivered yet.
func (a alerting) wantQueued(want int) {
	a.t.Helper()
	a.log.Read(func(s *fsm.State) {
		if got := len(s.Alerts.Sending); got != want {
			a.t.Errorf("%d messages are queued, want %d", got, want)
		}
	})
}

func TestAChannelThatRefusesGetsOneMessageAfterEachPause(t *testing.T) {
	withChat(t, nil, func(a alerting) {
		a.answers("chat", errTooMany)
		a.endJobs("chat", 100)
		a.after(6*time.Second, "chat", maxSending, "")
		a.after(20*time.Second, "chat", maxSending+1, "")
		a.after(30*time.Second, "chat", maxSending+2, "too many")
		a.after(29*time.Minute, "chat", maxSending+29, "too many")
		a.answers("chat", nil)
		a.after(2*time.Minute, "chat", maxSending+29+100, "")
		a.wantQueued(0)
	})
}

func TestOneMessageTriesAfterAPauseThatTheServiceHasNamed(t *testing.T) {
	withChat(t, nil, func(a alerting) {
		a.answers("chat", &task.RetryLaterError{Err: errors.New("slow down"), Wait: time.Minute})
		a.endJobs("chat", 100)
		a.after(91*time.Second, "chat", maxSending+1, "slow down")
	})
}

func TestANewURLEndsThePause(t *testing.T) {
	withChat(t, nil, func(a alerting) {
		a.answers("chat", errTooMany)
		a.endJobs("chat", maxSending)
		a.after(61*time.Second, "chat", maxSending+2, "too many")
		a.answers("chat", nil)
		a.commit(&fsm.SetChannel{Name: "chat", URL: new("https://other")})
		a.after(watchEvery, "chat", 2*maxSending+2, "")
	})
}

func TestASingleRefusalDelaysABurstOnlyBriefly(t *testing.T) {
	tries := 0
	refuseThird := func(task.Notification) error {
		tries++
		if tries == 3 {
			return errTooMany
		}
		return nil
	}
	withChat(t, refuseThird, func(a alerting) {
		a.endJobs("chat", 40)
		a.after(11*time.Second, "chat", 2*maxSending, "")
		a.after(25*time.Second, "chat", 41, "")
		a.wantQueued(0)
	})
}

func TestAServiceWithASlowRateRefusesOneMessageInARound(t *testing.T) {
	var last time.Time
	oneInARound := func(task.Notification) error {
		if time.Since(last) < watchEvery {
			return errTooMany
		}
		last = time.Now()
		return nil
	}
	withChat(t, oneInARound, func(a alerting) {
		const rounds = 20
		a.endJobs("chat", 100)
		time.Sleep(rounds*watchEvery + time.Second)
		accepted := a.accepted(func(task.Notification) bool { return true })
		a.mu.Lock()
		defer a.mu.Unlock()
		refused := a.tries["chat"] - accepted
		if accepted < rounds/2 || refused > maxSending+accepted {
			t.Errorf("%d messages were accepted, and %d refused", accepted, refused)
		}
	})
}

func TestAMessageThatIsAlwaysRefusedBlocksNoOther(t *testing.T) {
	refuseBad := func(n task.Notification) error {
		if n.Ended.Name == "bad" {
			return errTooMany
		}
		return nil
	}
	withChat(t, refuseBad, func(a alerting) {
		a.commit(&fsm.CancelJob{Job: a.addJob("bad", "chat")})
		time.Sleep(time.Hour)
		a.endJobs("chat", 20)
		time.Sleep(17 * time.Minute)
		a.wantQueued(1)
	})
}

func TestAnotherMemberDeliversWhileThisMachineIsRefused(t *testing.T) {
	withChat(t, nil, func(a alerting) {
		a.mu.Lock()
		a.relays = func(turn int) bool { return turn == 2 }
		a.mu.Unlock()
		a.answers("chat", errTooMany)
		a.endJobs("chat", 100)
		a.after(2*time.Minute, "chat", maxSending+3, "")
		a.wantQueued(0)
	})
}
