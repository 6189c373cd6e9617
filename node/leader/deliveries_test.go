package leader

import (
	"errors"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestAPauseHoldsAllMessagesOfOneChannel(t *testing.T) {
	withChannels(t, map[string]string{"chat": "https://chat", "phone": "https://phone"}, func(a alerting) {
		a.answers("chat", &task.RetryLaterError{Err: errors.New("slow down"), Wait: 2 * time.Minute})
		a.endJobs("chat", 1)
		a.after(11*time.Second, "chat", 1, "slow down")
		a.answers("chat", nil)
		a.endJobs("chat", 1)
		a.endJobs("phone", 1)
		a.after(11*time.Second, "phone", 1, "")
		a.after(95*time.Second, "chat", 1, "slow down")
		a.after(20*time.Second, "chat", 3, "")
	})
}

func TestASilentChannelDelaysNoOther(t *testing.T) {
	withChannels(t, map[string]string{"silent": "https://silent", "phone": "https://phone"}, func(a alerting) {
		a.endJobs("silent", 3*maxSending)
		a.endJobs("phone", 1)
		a.after(6*time.Second, "phone", 1, "")
		a.after(0, "silent", maxSending, "")
	})
}

func TestAPartlyDeliveredMessageIsShownAndNotRepeated(t *testing.T) {
	withChannels(t, map[string]string{"mail": "smtp://mail"}, func(a alerting) {
		a.answers("mail", &task.PartlyDeliveredError{Err: errors.New("no such user"), IsFinal: true})
		a.endJobs("mail", 1)
		a.after(time.Minute, "mail", 1, "no such user")
	})
}

// Another member does not know who has the message, and the queue holds back the next message of its group.
func TestAPartlyDeliveredMessageIsRetriedBrieflyAndNeverRelayed(t *testing.T) {
	withChannels(t, map[string]string{"mail": "smtp://mail"}, func(a alerting) {
		a.relays = func(int) bool { return true }
		a.answers("mail", &task.PartlyDeliveredError{Err: errors.New("try later")})
		a.endJobs("mail", 1)
		a.after(2*time.Hour, "mail", len(retryDelays)+1, "try later")
	})
}

func TestOnlyAPlainWebhookWithABacklogGetsMessagesFaster(t *testing.T) {
	urls := map[string]string{"hook": "https://hook", "few": "https://few", "chat": "https://chat", "dead": "https://dead", "silent": "https://silent"}
	withChannels(t, urls, func(a alerting) {
		a.commit(&fsm.RegisterNode{Info: task.NodeInfo{ID: "a", Name: "a", Slots: 1, Level: fsm.Level}, Incarnation: 1})
		a.answers("dead", errors.New("502"))
		slow := map[string]int{"few": shortBacklog, "chat": 70, "dead": 70, "silent": 70}
		for channel, jobs := range slow {
			a.endJobs(channel, jobs)
		}
		a.endJobs("hook", 250)
		a.after(watchEvery, "hook", 250, "")
		for channel := range slow {
			a.after(0, channel, maxSending, "")
		}
		a.endJobs("hook", shortBacklog)
		a.after(watchEvery, "hook", 250+shortBacklog, "")
	})
}

func TestAFailureSlowsAPlainWebhookForAWhile(t *testing.T) {
	withChannels(t, map[string]string{"hook": "https://hook"}, func(a alerting) {
		a.answers("hook", errors.New("429"))
		a.endJobs("hook", 190)
		a.after(watchEvery, "hook", maxSending, "")
		a.answers("hook", nil)
		a.after(watchEvery, "hook", 2*maxSending, "")
		a.after(slowAfterFailure, "hook", maxSending+190, "")
	})
}

func TestAlertsAndRareJobsOvertakeABacklog(t *testing.T) {
	withChannels(t, map[string]string{"chat": "https://chat"}, func(a alerting) {
		a.endJobs("chat", 195)
		a.addJob("backup", "chat")
		a.addJob("report", "")
		a.commit(&fsm.CancelJob{Job: a.addJob("film", "chat")})
		time.Sleep(90 * time.Second)
		if got := a.accepted(func(n task.Notification) bool { return n.Ended.Name != "sensor" }); got != 3 {
			t.Errorf("%d of the 3 rare messages have arrived", got)
		}
	})
}
