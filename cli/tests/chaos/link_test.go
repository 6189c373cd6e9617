//go:build e2e && linux

package chaos

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// longestSlowLink is when a slow link is fixed at the latest. The other work shares the link, so no time can be demanded for the list.
const longestSlowLink = 25 * time.Second

// slowLink keeps the link of a machine slow and lossy until a long list has reached it.
func (s *strike) slowLink(c *computer) bool {
	var job atomic.Pointer[task.JobID]
	var user sync.WaitGroup
	defer user.Wait()
	defer c.throttle(harness.AnyOf(s.dice, "500kbit", "1mbit"), harness.AnyOf(s.dice, 1, 5))()
	user.Go(func() { job.Store(new(s.submit(chaostest.List, s.dice))) })
	if s.within(longestSlowLink, func() bool { return job.Load() != nil && s.copyHas(c, *job.Load()) }) {
		s.say(chaostest.CaughtUp, c.Name, s.Fault)
	}
	return s.over.Err() == nil
}

const (
	// noticeCut is long enough for two machines to give up their direct connections, and to use a relay.
	noticeCut = 4 * time.Second
	// announceVPN is how long the members need to find their new addresses, and to announce them.
	announceVPN = 6 * time.Second
	// longestJourney is when a machine returns to the LAN at the latest. The other fault may keep it from using its VPN.
	longestJourney = 20 * time.Second
)

// onlyVPN tells a machine to use a second network, and takes it out of the LAN until it does. That network is gone afterwards.
func (s *strike) onlyVPN(c *computer) bool {
	defer c.Net.AddVPN()()
	hasChosen := s.within(harness.Patience, func() bool {
		s.revive(c)
		body := fmt.Appendf(nil, `{"address": %q}`, c.Net.VPNAddr(harness.AnyOf(s.dice, s.Others(c.Member)...)))
		status, _ := c.Send(s.over, harness.Request{Method: "POST", Path: "connect", ContentType: "application/json", Body: body}, 10*time.Second)
		return status == http.StatusOK
	})
	if !hasChosen || !s.sleep(announceVPN) {
		return false
	}
	defer c.Net.LeaveLAN(c.Member)()
	s.within(longestJourney, func() bool {
		return slices.ContainsFunc(s.statusAt(c).Nodes, func(n apitype.NodeView) bool { return n.VPN == apitype.VPNInUse })
	})
	return s.sleep(s.Hold)
}

// copyHas reports whether a machine's own copy of the ledger has a job.
func (r *chaosRun) copyHas(c *computer, job task.JobID) bool {
	status, _ := c.Send(r.over, harness.Request{Method: "GET", Path: "jobs/" + string(job) + "?consistency=stale"}, time.Second)
	return status == http.StatusOK
}

// throttle limits the link of a computer to a rate, as tc writes it, and drops some per cent of its packets, both in each direction. It
// uses tbf and nftables, because many kernels lack netem.
func (c *computer) throttle(rate string, lossPercent int) (mend func()) {
	ends := map[string]string{"eth0": c.Space, "v" + c.Name: c.Net.Space("lan")} // the namespace of each end of the cable
	for device, space := range ends {
		c.Net.Must("tc", "-n", space, "qdisc", "add", "dev", device, "root", "tbf", "rate", rate, "burst", "3k", "latency", "300ms")
		c.Net.Must("ip", "netns", "exec", space, "nft", fmt.Sprintf("add table netdev lossy; "+
			"add chain netdev lossy in { type filter hook ingress device %q priority 0; }; "+
			"add rule netdev lossy in numgen random mod 100 < %d drop", device, lossPercent))
	}
	return func() {
		for device, space := range ends {
			c.Net.Must("tc", "-n", space, "qdisc", "del", "dev", device, "root")
			c.Net.Must("ip", "netns", "exec", space, "nft", "delete table netdev lossy")
		}
	}
}
