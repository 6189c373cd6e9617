package clustertest

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"math/rand"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node"
	"lanjobs/node/api"
	"lanjobs/node/api/view"
	"lanjobs/node/machine/host"
	"lanjobs/node/monitor/observe"
	"lanjobs/node/web"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// This file compares the dashboard's overview with what the test has done to a cluster.

// dashboard is the real API and the real pages on top of a machine's core. It has no gossip, and forwards nothing.
type dashboard struct {
	*node.Core
	api     http.Handler
	history *observe.History
}

// Read implements view.Ledger.
func (d *dashboard) Read(f func(*fsm.State)) { d.Ledger.Read(f) }

// Standing implements view.Ledger.
func (d *dashboard) Standing() view.Standing {
	return view.Standing{Leads: d.Leader().Leading(), Leader: d.Raft.LeaderID(), Former: d.Raft.FormerLeader(), Silence: d.Raft.Leaderless(), Copy: true}
}

// Members implements api.Peers.
func (d *dashboard) Members() []view.Member {
	return task.Map(d.Raft.Servers(), func(s raft.Server) view.Member {
		if s.Suffrage == raft.Voter {
			return view.Member{ID: task.NodeID(s.ID), Role: view.RoleVoter}
		}
		return view.Member{ID: task.NodeID(s.ID), Role: view.RoleStandby}
	})
}

// Forward implements api.Peers.
func (*dashboard) Forward(context.Context, *transport.APIRequest) (*transport.APIReply, error) {
	return nil, task.ErrNoLeader
}

// Call implements api.Peers.
func (*dashboard) Call(context.Context, task.NodeID, transport.Method, any, any) error {
	return task.ErrNoLeader
}

// watched is a cluster with dashboards, and the truth about it.
type watched struct {
	*cluster
	dashboards map[*machine]*dashboard
	comeBack   map[*machine]func() // has the machines that are away
	crashed    map[*machine]bool
	drained    map[*machine]bool
	isPaused   bool // the schedule
	jobs       int

	eventsMu  sync.Mutex
	successes map[observe.Position]task.Event
}

// addWithDashboard adds a machine that gets a new dashboard at each start.
func (w *watched) addWithDashboard(id task.NodeID) {
	m := w.add(id)
	var last observe.Position // survives a restart, as the audit log does
	m.connect = func(parts *node.Parts) func(context.Context) {
		serve := m.plugCable(parts)
		d := &dashboard{history: observe.NewHistory(m.clock)}
		count := func(e task.Event) {
			w.eventsMu.Lock()
			defer w.eventsMu.Unlock()
			if !last.Less(observe.At(&e)) {
				return
			}
			last = observe.At(&e)
			d.history.Count(&e)
			if e.Kind == task.EventLeaseRelease && e.To == task.ShardSucceeded.String() {
				w.successes[last] = e
			}
		}
		parts.Events.Restored = func(index uint64) { count(task.Event{Index: index, Kind: observe.EventGap}) }
		parts.Events.Append = func(events []task.Event) {
			m.tell(events)
			for _, e := range events {
				count(e)
			}
		}
		return func(ctx context.Context) {
			serve(ctx)
			w.serveDashboard(ctx, m, d)
		}
	}
}

func (w *watched) serveDashboard(ctx context.Context, m *machine, d *dashboard) {
	d.Core = m.core
	a, err := api.New(api.Config{Self: m.id, Name: string(m.id), Clock: m.clock, Log: m.logger, Ledger: d, Peers: d, Leader: d.Leader(), History: d.history,
		Machine: struct{ api.Machine }{}, Audit: struct{ api.Audit }{}, Metrics: observe.NewMetrics(nil), NewID: func() task.RequestID { return "unused" }})
	if err != nil {
		w.t.Fatal(err)
	}
	d.api = http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		a.ServeHTTP(rw, r.WithContext(api.WithBy(r.Context(), "first")))
	})
	w.dashboards[m] = d
	m.done.Go(func() { _ = d.history.Run(ctx, a.Watch) })
}

// happen does one random thing to the cluster. Without a leader, it brings a machine back.
func (w *watched) happen(dice *rand.Rand) {
	m := w.machines[dice.Intn(len(w.machines))]
	for w.leader() == nil && len(w.comeBack) > 0 && w.comeBack[m] == nil {
		m = w.machines[dice.Intn(len(w.machines))]
	}
	if back := w.comeBack[m]; back != nil {
		back()
		delete(w.comeBack, m)
		delete(w.crashed, m)
		return
	}
	w.jobs++
	w.submit(fmt.Sprint("job", w.jobs), stage("a", 3, 20*task.Second))
	switch dice.Intn(8) {
	case 0:
		m = w.leader()
		fallthrough
	case 1, 2:
		m.crash()
		w.comeBack[m], w.crashed[m] = func() { m.start(false) }, true
	case 3:
		w.comeBack[m] = m.depart(host.StaysOff)
	case 4:
		w.comeBack[m] = m.fallAsleep()
	case 5:
		w.drain(m, !w.drained[m])
	case 6:
		drains := !w.drained[m]
		for _, each := range w.machines {
			w.drain(each, drains)
		}
	case 7:
		w.isPaused = !w.isPaused
		w.pauseSchedule(w.isPaused)
	}
}

func (w *watched) drain(m *machine, drains bool) {
	action := fsm.NodeResume
	if drains {
		action = fsm.NodeDrain
	}
	w.propose(&fsm.SetNode{Node: m.id, Action: action})
	w.drained[m] = drains
}

func (w *watched) pauseSchedule(pauses bool) {
	action := fsm.ScheduleResume
	if pauses {
		action = fsm.SchedulePause
	}
	w.propose(&fsm.SetSchedule{Name: "nightly", Action: action})
}

func (w *watched) isReady(m *machine) bool { return w.comeBack[m] == nil && !w.drained[m] }

// worksWithout reports whether a majority of the voters and a ready machine remain if one more machine fails.
func (w *watched) worksWithout(lost *machine) bool {
	voters := w.voting()
	answering, ready := 0, 0
	for _, m := range w.machines {
		if m != lost && w.comeBack[m] == nil && slices.Contains(voters, m.id) {
			answering++
		}
		if m != lost && w.isReady(m) {
			ready++
		}
	}
	return 2*answering > len(voters) && ready > 0
}

func (w *watched) successesSince(since time.Time) (count int) {
	w.eventsMu.Lock()
	defer w.eventsMu.Unlock()
	for _, e := range w.successes {
		if e.Wall >= since.UnixMilli() {
			count += int(max(e.LastFence, e.Fence)-e.Fence) + 1
		}
	}
	return count
}

var (
	pageSections = regexp.MustCompile(`(?s)<section id="(\w+)"[^>]*>(.*?)</section>`)
	pageTags     = regexp.MustCompile(`<svg.*</small>|<[^>]*>`) // a chart with its axis, or any tag
)

// overview is what a machine says: the text of each section of the page, and the JSON behind it.
type overview struct {
	text    map[string]string
	status  apitype.ClusterView
	history apitype.History
}

func (w *watched) overviewAt(m *machine) overview {
	get := func(h http.Handler, path string) []byte {
		reply := httptest.NewRecorder()
		h.ServeHTTP(reply, httptest.NewRequest(http.MethodGet, path, nil))
		if reply.Code != http.StatusOK {
			w.t.Fatalf("%s answers %s with %d: %s", m.id, path, reply.Code, reply.Body)
		}
		return reply.Body.Bytes()
	}
	d, o := w.dashboards[m], overview{text: map[string]string{}}
	site := web.New(web.Config{API: transport.HandlerConn{Handler: d.api}, Clock: m.clock, Log: m.logger})
	for _, section := range pageSections.FindAllStringSubmatch(string(get(site, "/")), -1) {
		o.text[section[1]] = html.UnescapeString(pageTags.ReplaceAllString(section[2], ""))
	}
	for path, into := range map[string]any{"/v1/status": &o.status, "/v1/history": &o.history} {
		if err := json.Unmarshal(get(d.api, path), into); err != nil {
			w.t.Fatal(err)
		}
	}
	return o
}

// mustTellTheTruth checks the statements of the overview.
func (w *watched) mustTellTheTruth() {
	synctest.Wait()
	leader := w.leader()
	if leader == nil {
		w.mustSayThatNothingStarts()
		return
	}
	o := w.overviewAt(leader)
	says := func(section, words string) bool { return strings.Contains(o.text[section], words) }
	check := func(isTrue bool, law string) {
		if !isTrue {
			w.t.Fatalf("%s\nThe overview says: %q\nThe voters are %v", law, o.text, w.voting())
		}
	}
	ready, survives := 0, true
	for _, m := range w.machines {
		if w.isReady(m) {
			ready++
		}
		survives = survives && w.worksWithout(m)
	}
	allReady := ready == len(w.machines)
	check(allReady || says("health", fmt.Sprintf("%d of %d machines ready", ready, len(w.machines))), "it counts the ready machines")
	check(says("health", "No machine takes work") == (ready == 0), "it says whether a machine takes work")
	check(says("health", "Work goes on") == survives, "it says whether work survives a loss")
	isAllWell := allReady && survives && len(o.status.Alerts) == 0
	check(says("needs", "All is well") == isAllWell, "all is well if all machines are ready, work survives a loss, and no alert is open")
	check(says("next", "nightly, paused") == w.isPaused && !says("next", "No schedule"), "it has the schedule")
	check(says("day", "Successful attempts "+strconv.Itoa(w.successesSince(*o.history.Since))+"\n"), "it counts the attempts since the time that it names")
	check(says("day", "Since ") && !says("day", "The last day"), "it claims no longer period than it has counted")
	check(len(w.crashed) > 0 || o.status.Health == apitype.Healthy, "drains, sleeps and stops do not change the exit code of status")
	for _, notice := range o.status.Notices {
		check(says("needs", notice), "it has the notices of status")
	}
	for _, m := range w.machines {
		name := string(m.id)
		check(!says("health", name+" must stay on") || !w.worksWithout(m), "a machine that must stay on is needed")
		if w.crashed[m] && !w.drained[m] && o.status.Survives == 0 {
			check(says("needs", name), "it names the dead machine "+name)
		}
		if w.comeBack[m] != nil && !w.crashed[m] {
			check(!strings.Contains(strings.Join(o.status.Notices, ""), name), "no notice blames "+name+", which has announced its absence")
		}
	}
}

func (w *watched) mustSayThatNothingStarts() {
	for _, m := range w.machines {
		if w.comeBack[m] != nil {
			continue
		}
		hasState := false // a ledger is empty from its start until there is a leader
		m.core.Ledger.Read(func(s *fsm.State) { hasState = s.Index > 0 })
		if !hasState {
			continue
		}
		o := w.overviewAt(m)
		if !strings.Contains(o.text["health"], "New jobs cannot start") || strings.Contains(o.text["needs"], "Nothing.") || o.status.Health != apitype.NoLeader {
			w.t.Fatalf("without a leader, %s is %s and says %q", m.id, o.status.Health, o.text)
		}
	}
}

func TestTheOverviewIsTrueThroughFaults(t *testing.T) {
	tier.Slow(t)
	const (
		diesDuringAnotherAlert = 500478
		stopsBeforeHandOver    = 500464
	)
	seeds := []int64{diesDuringAnotherAlert, stopsBeforeHandOver}
	for i := range tier.Seeds(t, 8) {
		seeds = append(seeds, tier.FirstSeed()+int64(i))
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			d := newDiary(t, seed)
			synctest.Test(t, func(t *testing.T) {
				w := &watched{cluster: newCluster(t, d), dashboards: map[*machine]*dashboard{}, comeBack: map[*machine]func(){},
					crashed: map[*machine]bool{}, drained: map[*machine]bool{}, successes: map[observe.Position]task.Event{}}
				defer w.close()
				defer w.closeDiary()
				w.live(rand.New(rand.NewSource(seed)))
			})
		})
	}
}

// live starts three or four machines, and lets things happen to them for under ten minutes. A longer absence would make a machine part-time.
func (w *watched) live(dice *rand.Rand) {
	for i := range 3 + dice.Intn(2) {
		w.addWithDashboard(task.NodeID(fmt.Sprint("n", i+1)))
	}
	for i, m := range w.machines {
		m.start(i == 0)
	}
	w.admitAll()
	w.schedule("nightly", task.Schedule{At: "2099-01-01T00:00:00Z", Timezone: "UTC", Overlap: task.OverlapAllow, Missed: task.MissedOnce}, stage("a", 1, task.Minute))
	for range 7 {
		w.happen(dice)
		for _, settle := range []time.Duration{35 * time.Second, 45 * time.Second} { // before and after the ledger knows of a silence
			time.Sleep(settle)
			w.mustTellTheTruth()
		}
	}
}
