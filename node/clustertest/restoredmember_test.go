package clustertest

import (
	"testing"
	"time"
)

// The member starts with the number of an earlier start, so the ledger refuses it. It asks again every few seconds.
func TestRefusedMemberIsNotOnlineAndHoldsUpNoJob(t *testing.T) {
	run(t, 2, func(c *cluster) {
		laptop := c.machines[1]
		restartAfter := func(lastStart uint64) {
			laptop.crash()
			laptop.inc = lastStart
			laptop.start(false)
		}
		isOnline := func() bool {
			n, _ := c.ledger(laptop.id)
			return n.Online
		}
		restartAfter(4)
		c.until(time.Minute, "the fifth start", func() bool { return laptop.core.Worker().WasAccepted() })

		restartAfter(1)
		c.until(time.Minute, "the refusal", func() bool { return laptop.core.Worker().Refused() })
		if laptop.core.Worker().WasAccepted() {
			t.Error("the refused start counts as accepted")
		}
		if holder := c.firstHolder(c.submitPreferring("first", laptop), 6*time.Second); holder == laptop.id {
			t.Error("the refused member has got the job")
		}
		c.until(61*time.Second, "the member is offline", func() bool { return !isOnline() })

		restartAfter(5)
		c.until(10*time.Second, "the member is online", isOnline)
		if holder := c.firstHolder(c.submitPreferring("second", laptop), time.Second); holder != laptop.id {
			t.Errorf("after its registration, %s has got the job", holder)
		}
	})
}
