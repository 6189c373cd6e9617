package fsm

import (
	"encoding/json"
	"fmt"
	"testing"

	"lanjobs/task"
)

// notifying runs a job that notifies a channel, and reports whether its message was queued.
func (w laterWork) notifying(channel, name string, code int) bool {
	st := stage("main", 1)
	st.Retry.Attempts = 1
	data, _ := json.Marshal(task.Spec{Name: name, Queue: "default", Retain: task.Day, Notify: channel, Stages: []task.StageSpec{st}})
	id := fmt.Sprint("jtell", w.s.Jobs.NextSeq())
	before := len(w.s.Alerts.Sending)
	w.must(&SubmitJob{Job: task.JobID(id), Spec: data, Digest: data})
	w.exit(w.lease(id, 0), code)
	return len(w.s.Alerts.Sending) > before
}

// droppedMessages adds the channel "dead", which is full and has dropped a message.
func (w laterWork) droppedMessages() {
	w.must(&SetChannel{Name: "dead", URL: new("https://dead")}, &FinishNotification{Channel: "dead", Problem: "no route"})
	for range failingChannelLimit + 1 {
		w.notifying("dead", "sensor", 0)
	}
}

func withFullChannel(t *testing.T, level int) laterWork {
	s := New()
	w := laterWork{t, s, func(cs ...Command) []Result {
		results, _ := s.ApplyEntry(s.Index+1, &Entry{Wall: 1, Commands: cs})
		return results
	}}
	w.must(nodeAt("a", 1, level), phone())
	w.droppedMessages()
	return w
}

func TestFrequentMessagesLeaveRoomForOthers(t *testing.T) {
	w := withFullChannel(t, Level)
	for _, c := range []struct {
		channel, name      string
		code, jobs, queued int
	}{
		{"dead", "sensor", 0, 1, 0},
		{"phone", "sensor", 0, sharedMessageLimit + 1, sharedMessageLimit + 1},
		{"dead", "sensor", 1, failingChannelLimit + 1, failingChannelLimit},
		{"dead", "backup", 0, 2, 1},
		{"dead", "backup", 1, 2, 1},
	} {
		queued := 0
		for range c.jobs {
			if w.notifying(c.channel, c.name, c.code) {
				queued++
			}
		}
		if queued != c.queued {
			t.Errorf("%+v: %d messages were queued", c, queued)
		}
	}
	if drops := reread(t, w.s).Alerts.Drops; len(drops) != 1 || drops[0].Channel != "dead" {
		t.Errorf("the drops are %+v", drops)
	}
}

func TestTheReserveForJobNamesIsBounded(t *testing.T) {
	w := withFullChannel(t, Level)
	for i := range reservedNames + 5 {
		w.notifying("dead", fmt.Sprint("film", i), 0)
	}
	if n := len(w.s.Alerts.Sending); n >= failingChannelLimit+reservedNames {
		t.Errorf("%d messages are queued", n)
	}
}

func TestChannelsShareTheirLimitBesideAnOlderMachine(t *testing.T) {
	w := withFullChannel(t, separateChannels.Level-1)
	if w.notifying("phone", "backup", 1) {
		t.Error("a message was queued that the older machine drops")
	}
	if level := w.s.NeededLevel(); level >= separateChannels.Level {
		t.Errorf("the state needs level %d", level)
	}
}
