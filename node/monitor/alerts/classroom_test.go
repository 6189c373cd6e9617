package alerts

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// classroom is an office whose PCs are switched off and on. It has a leader while a majority of the voters is on.
type classroom struct {
	*office
	rand      *rand.Rand
	pcs       []task.NodeID
	voters    []task.NodeID // the first one that is on leads
	hasServer bool          // the machine "server" is always on

	isOn    map[task.NodeID]bool
	starts  map[task.NodeID]uint64
	leader  task.NodeID
	silence time.Duration // the time without a leader
	warned  bool          // the server has sent no_leader
}

func newClassroom(t *testing.T, seed int64, pcs int, hasServer, serverLeads bool) *classroom {
	c := &classroom{rand: rand.New(rand.NewSource(seed)), hasServer: hasServer, isOn: map[task.NodeID]bool{}, starts: map[task.NodeID]uint64{}}
	for i := range pcs {
		c.pcs = append(c.pcs, task.NodeID(fmt.Sprintf("pc%03d", i+1)))
	}
	all := c.pcs
	c.voters = c.pcs[:5]
	if hasServer {
		all = append([]task.NodeID{"server"}, all...)
	}
	if serverLeads {
		c.voters = all[:1]
	}
	c.office = newOffice(t, all...)
	for _, id := range all {
		c.isOn[id], c.starts[id] = true, 1
	}
	c.step(time.Minute)
	return c
}

// step lets some time pass. The leader notices which machines have gone or started.
func (c *classroom) step(d time.Duration) {
	c.wall = c.wall.Add(d)
	awake := slices.DeleteFunc(slices.Clone(c.voters), func(id task.NodeID) bool { return !c.isOn[id] })
	if 2*len(awake) < len(c.voters) {
		c.stepWithoutLeader(d)
		return
	}
	if !slices.Contains(awake, c.leader) {
		c.elect(awake[0])
	}
	c.s.ApplyEntry(c.s.Index+1, &fsm.Entry{Wall: c.wall.UnixMilli(), Elapsed: task.Second, Idle: task.MillisOf(d) - task.Second})
	for _, n := range c.s.Nodes.Members() {
		id := n.Info.ID
		switch {
		case !c.isOn[id] && n.Online:
			c.online(id, false)
		case c.isOn[id] && n.Incarnation < c.starts[id]:
			c.do(&fsm.RegisterNode{Info: n.Info, Incarnation: c.starts[id]})
		}
		if c.isOn[id] {
			c.nodes[id] = plan.Presence{Heard: true}
		}
	}
	c.evaluate()
}

func (c *classroom) elect(id task.NodeID) {
	c.do(&fsm.Elected{Node: id})
	if c.warned {
		c.do(Outage(c.s, c.silence, c.wall))
	}
	clear(c.nodes)
	c.w, c.leader = &Watch{}, id
	c.silence, c.warned = 0, false
}

func (c *classroom) stepWithoutLeader(d time.Duration) {
	c.leader = ""
	c.silence += d
	if n, to := Leaderless(c.s, "server", c.silence, c.silence, c.wall); c.hasServer && !c.warned && len(to) > 0 {
		c.sent = append(c.sent, n)
		c.warned = true
	}
}

// turn switches some machines on or off at random times within some minutes, and then lets half an hour pass.
func (c *classroom) turn(on bool, minutes int, machines ...task.NodeID) {
	at := task.Map(machines, func(task.NodeID) int { return c.rand.Intn(minutes + 1) })
	for minute := range minutes + 30 {
		for i, id := range machines {
			if at[i] == minute {
				c.isOn[id] = on
				c.starts[id]++
			}
		}
		c.step(time.Minute)
	}
}

func (c *classroom) rest(hours int) {
	for range hours {
		c.step(time.Hour)
	}
}

func (c *classroom) expectAtMost(messages int, when string) {
	c.t.Helper()
	if sent, told := len(c.sent), c.told(); sent > messages {
		c.t.Errorf("%s: %s", when, told)
	}
}

func TestAClassroomIsOneMessage(t *testing.T) {
	seeds := tier.Seeds(t, 3)
	for _, setting := range []struct {
		name                   string
		hasServer, serverLeads bool
	}{{"alone", false, false}, {"beside a server", true, false}, {"under a server", true, true}} {
		for _, minutes := range []int{0, 10} {
			for seed := range int64(seeds) {
				t.Run(fmt.Sprint(setting.name, "/", minutes, " minutes/", seed), func(t *testing.T) {
					c := newClassroom(t, seed, 11+int(seed%3)*7, setting.hasServer, setting.serverLeads)
					c.rest(4 + c.rand.Intn(300)) // so that the PCs become "often off" on different days
					for day, night := range []int{63, 15, 15} {
						c.turn(false, minutes, c.pcs...)
						c.rest(night)
						c.expectAtMost(1, fmt.Sprint("night ", day))
						c.turn(true, 10*c.rand.Intn(2), c.pcs...)
						c.rest(8)
						c.expectAtMost(2, fmt.Sprint("day ", day))
						c.expect("", "")
					}
				})
			}
		}
	}
}

func TestASmallClassroomIsOneMessage(t *testing.T) {
	c := newClassroom(t, 1, 8, true, true)
	c.turn(false, 10, c.pcs...)
	c.rest(15)
	c.expect("machines_lost", "opened machines_lost")
	c.turn(true, 10, c.pcs...)
	c.expect("", "closed machines_lost")
}

func TestLeadersThatGoWithAClassroomAreNotLost(t *testing.T) {
	c := newClassroom(t, 1, 12, false, false)
	for i, id := range c.pcs[:4] {
		c.voters = c.pcs[i+1 : i+2] // each hands over to the next
		c.isOn[id] = false
		c.step(time.Minute)
	}
	c.turn(false, 0)
	c.turn(true, 0, c.pcs[:4]...)
	c.expect("", "opened machines_lost, closed machines_lost")
}

func TestAClassroomHidesNoOtherLoss(t *testing.T) {
	c := newClassroom(t, 1, 120, true, true)
	c.turn(false, 10, c.pcs[:118]...)
	if text := c.s.Alerts.List[0].Text; !strings.HasPrefix(text, "pc001 to pc118 stopped") {
		t.Error(text)
	}
	c.expect("machines_lost", "opened machines_lost")
	c.turn(false, 0, "pc120")
	c.expect("machine_silent node=pc120, machines_lost", "changed machine_silent")
}

func TestAMachineThatStaysOffAfterABlackoutIsReported(t *testing.T) {
	c := newClassroom(t, 1, 12, false, false)
	c.turn(false, 0, c.pcs...)
	c.turn(true, 10, c.pcs[:11]...)
	c.expect("machine_silent node=pc012", "opened machine_silent")
}

func TestALeaderThatIsLostLongAfterAClassroomIsReported(t *testing.T) {
	c := newClassroom(t, 1, 20, true, false)
	c.turn(false, 0, c.pcs[5:]...)
	c.rest(3)
	c.turn(false, 0, c.voters...)
	c.expect("machines_lost", "opened machines_lost, opened no_leader")
}

func TestLeasesThatEndWithAClassroomAreNoRetries(t *testing.T) {
	c := newClassroom(t, 1, 12, true, true)
	for range 2 { // the second time, the PCs count as often off
		c.told()
		for _, id := range c.pcs {
			c.isOn[id] = false
		}
		c.tally.Add([]task.Event{{Kind: task.EventLeaseExpire, Wall: c.wall.UnixMilli(), Fence: 1, LastFence: 60, End: task.EndLeaseExpired, To: task.ShardPending.String()}})
		c.turn(false, 0)
		c.expectAtMost(1, "evening")
		c.rest(15)
		c.turn(true, 0, c.pcs...)
	}
}
