package leader

import (
	"slices"
	"time"

	"lanjobs/task"
)

// throttle slows the messages to a channel whose service has said that it gets too many, because a service may ban an address that keeps
// sending. The channel pauses. Then it gets one message at a time, until the service has accepted maxSending in a row. A single success is
// not enough: ntfy allows one more request every five seconds, and would refuse the rest of each round.
type throttle struct {
	url      task.SecretURL // the channel's URL; another URL starts without a throttle
	unproven int            // how many messages the service must still accept; 0 at the usual pace
	refusals int            // how many rounds in a row the service has refused
	until    time.Duration  // the end of the pause, if the service has not named one (see dispatcher.pauses)

	// A limit may apply only to this machine's address. So a member that has delivered a refused message gets the others during the pause.
	hasRelay  bool
	relayTurn int
}

// maxOwnPause limits a pause that the service has not named. Many limits end within a minute, and an alert must not wait much longer.
const maxOwnPause = time.Minute

func (t *throttle) isOn() bool { return t.unproven > 0 }

// usesRelay reports whether messages go to the relay without a try from this machine.
func (t *throttle) usesRelay(now time.Duration) bool { return t.hasRelay && now < t.until }

// width returns how many messages may be on their way at the same time.
func (t *throttle) width(now time.Duration) int {
	switch {
	case !t.isOn(), t.usesRelay(now):
		return maxSending
	case now < t.until:
		return 0
	}
	return 1
}

// record adapts the pace to the end of a try.
func (t *throttle) record(o *outgoing, end tryEnd, now time.Duration) {
	switch {
	case o.channel.URL != t.url:
	case o.onlyRelay:
		t.hasRelay = t.hasRelay && end.isRelayed
	case end.refusal != nil:
		t.unproven = maxSending
		t.refusals = o.refusals + 1 // the messages of one round count as one refusal
		t.hasRelay = end.isRelayed
		t.relayTurn = o.relayTurn
		if end.refusal.Wait == 0 {
			t.until = now + min(retryDelay(o.refusals), maxOwnPause)
		}
	case !o.isAlone: // it was sent before the refusal, so it says nothing about the limit
	case end.isAccepted():
		*t = throttle{url: t.url, unproven: t.unproven - 1}
	default: // the service has another problem now, and each message has its own retries for that
		*t = throttle{url: t.url}
	}
}

// leastTriedFirst moves the first of the messages with the fewest tries to the front, so that a message which is always refused cannot
// block its channel.
func leastTriedFirst(due []uint64, deliveries map[uint64]*delivery) []uint64 {
	if len(due) == 0 {
		return due
	}
	least := slices.MinFunc(due, func(a, b uint64) int { return deliveries[a].failed - deliveries[b].failed })
	at := slices.Index(due, least)
	return slices.Concat([]uint64{least}, due[:at], due[at+1:])
}
