package clustertest

import (
	"fmt"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/machine/host"
	"lanjobs/task/system/systemtest/tier"
)

// A dozen machines are switched off with their voters, and start again one by one. The server stays on, and has a copy of the ledger.
func TestAnEveningSendsOneMessage(t *testing.T) {
	tier.Long(t)
	const pcs, overTenMinutes = 12, 50 * time.Second
	for _, way := range []struct {
		name string
		gap  time.Duration
		off  func(*machine)
	}{
		{"shut down", overTenMinutes, func(m *machine) { m.depart(host.StaysOff) }},
		{"unplugged", overTenMinutes, (*machine).crash},
		{"mains", 0, (*machine).crash},
	} {
		for servers := range 2 {
			t.Run(fmt.Sprintf("%s, %d servers", way.name, servers), func(t *testing.T) {
				p := &phone{got: map[string]int{}}
				runWith(t, pcs+servers, func(c *cluster) { c.phone = p }, func(c *cluster) {
					c.propose(&fsm.SetChannel{Name: "phone", URL: new("https://example.com/x")})
					time.Sleep(time.Minute)
					desktops := c.machines[servers:]
					for _, i := range c.rand.Perm(pcs) {
						way.off(desktops[i])
						time.Sleep(way.gap)
					}
					time.Sleep(25 * time.Minute)
					evening, _ := p.messages()
					if evening > 1 || evening < servers {
						t.Errorf("in the evening: %v", p.got)
					}
					for _, i := range c.rand.Perm(pcs) {
						desktops[i].start(false)
						time.Sleep(overTenMinutes)
					}
					time.Sleep(10 * time.Minute)
					c.leader().core.Ledger.Read(func(s *fsm.State) {
						for _, al := range s.Alerts.List {
							if al.Open() {
								t.Errorf("still open: %s", al.Text)
							}
						}
					})
					if all, _ := p.messages(); all-evening > 2 {
						t.Errorf("until the morning: %v", p.got)
					}
				})
			})
		}
	}
}
