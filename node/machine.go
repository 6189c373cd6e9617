package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/admission"
	"lanjobs/node/api"
	"lanjobs/node/disk"
	"lanjobs/node/host"
	"lanjobs/node/local"
	"lanjobs/node/network"
	"lanjobs/node/observe"
	"lanjobs/node/transfer"
	"lanjobs/node/voters"
	"lanjobs/task"
	"lanjobs/task/power"
	"lanjobs/task/runner"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// machine is a node from one start to its stop: a Core with real storage, network and runner. buildMachine creates the parts in dependency
// order, and close closes them in reverse.
//
// It has many fields because it holds every part of the node, one field each. The parts keep their own state.
type machine struct {
	cfg      local.Config
	settings local.Settings
	identity *identity.Identity
	store    *local.Store

	host   *host.Host
	folder disk.Folder
	disk   *disk.Monitor
	awake  *power.Awake
	runner *runner.Runner
	logs   *logs
	files  *transfer.Service

	net       *network.Network
	core      *Core
	built     atomic.Pointer[Core] // same as core, for connections that may arrive before it is set
	admission *admission.Admission
	api       *api.API
	outage    *voters.Outage
	copies    *copies
	histories *histories
	metrics   *observe.Metrics
	history   *observe.History

	status   *status
	life     life
	cleanups []func() error
}

// later registers a clean-up function. close runs them in reverse order.
func (m *machine) later(f func() error) { m.cleanups = append(m.cleanups, f) }

// close takes down what was built. The parts started by run must have ended.
func (m *machine) close() error {
	var errs []error
	for _, f := range slices.Backward(m.cleanups) {
		errs = append(errs, f())
	}
	m.cleanups = nil
	return errors.Join(errs...)
}

// buildMachine builds a node on its data folder. It locks the folder first, opens the audit log before the ledger, and starts Raft before
// the worker. again is true for a restart within the same process.
func buildMachine(ctx context.Context, cfg local.Config, again bool) (m *machine, err error) {
	m = &machine{cfg: cfg, status: newStatus(cfg.Log), life: newLife(cfg.Clock)}
	m.folder.Dir, m.folder.Needs = cfg.DataDir, local.StoreFile
	m.disk = disk.NewMonitor(cfg.Clock, m.folder.Try)
	m.disk.Reopen = func() { m.life.end(0, outcome{restart: true}) }
	m.host = host.New(cfg.Clock, m.folder.Free)
	defer func() {
		if err != nil {
			m.endLife()
			err = errors.Join(err, m.close())
			m = nil
		}
	}()
	if err := m.openFolder(); err != nil {
		return m, err
	}
	if err := m.beginLife(again); err != nil {
		return m, err
	}
	// Other machines are asked before the runner opens, and may take seconds to answer. Tasks past their deadlines must not run on meanwhile.
	starting, started := context.WithCancel(ctx)
	defer started()
	if dir, err := cfg.RunnerDir(); err == nil {
		go runner.EndOverdue(starting, dir, cfg.Clock, cfg.Log)
	}
	m.metrics, m.history = observe.NewMetrics(m.measure), observe.NewHistory(cfg.Clock)
	incarnation, err := m.store.NextIncarnation()
	if err != nil {
		return m, err
	}
	audit, err := m.openAudit(ctx)
	if err != nil {
		return m, err
	}
	if err := m.openNetwork(); err != nil {
		return m, err
	}
	if err := m.askOthers(ctx); err != nil {
		return m, err
	}
	m.awake = power.NewAwake(power.AwakeConfig{Policy: m.settings.Rules.KeepAwake(), Inhibitor: cfg.Inhibitor, OnBattery: m.host.OnBattery, Clock: cfg.Clock, Log: cfg.Log})
	if err := m.openFiles(); err != nil {
		return m, err
	}
	if err := m.openCore(ctx, incarnation, audit); err != nil {
		return m, err
	}
	m.admission = admission.New(admission.Config{Cluster: m.identity.Cluster, Ledger: leadersLedger{m.core}, Addresses: m.addresses, Clock: cfg.Clock, Log: cfg.Log,
		Met: func(id task.NodeID, p discovery.Peer) { m.net.Book.Update(id, p) }})
	if m.api, err = m.newAPI(audit); err != nil {
		return m, err
	}
	if !cfg.Embedded {
		return m, m.openSocket(ctx)
	}
	return m, nil
}

// openNetwork sets up the networking that connects this node to the other members.
func (m *machine) openNetwork() (err error) {
	listen, err := m.cfg.ListenAddr(m.settings)
	if err != nil && m.identity.Member() {
		return err
	}
	m.histories = &histories{clock: m.cfg.Clock, started: m.cfg.Clock.Boot(), self: m.identity, status: m.status, heard: map[task.NodeID]uint64{},
		leader: m.leader, goOver: func(over *errOver) {
			m.life.end(0, outcome{restart: true, before: func() (string, error) { return "", goOver(m.cfg, over) }})
		}}
	m.net, err = network.Open(network.Config{Self: m.identity, Listen: listen, DataDir: m.cfg.DataDir, Version: m.cfg.Version, Seeds: m.settings.Seeds, Store: m.store,
		Clock: m.cfg.Clock, Log: m.cfg.Log, About: m.info, Out: m.status.isOut, Refused: m.refused, OtherGeneration: m.histories.hear, Leader: m.leader,
		Calls: transport.HandlerFunc(func(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
			return m.core.ServeCall(ctx, from, method, body)
		}),
		Removed: func(id task.NodeID) bool { core := m.built.Load(); return core != nil && core.Gone(id) },
		Changed: func() { m.core.Voters.LookSoon() }, // gossip runs after everything is built
	})
	if err != nil {
		return err
	}
	m.later(m.net.Close)
	m.histories.net = m.net
	m.copies = &copies{self: m.identity, dataDir: m.cfg.DataDir, net: m.net, status: m.status, clock: m.cfg.Clock}
	return nil
}

// leader returns the leader of this machine's own history, "" if it knows none.
func (m *machine) leader() task.NodeID {
	if id := m.core.Raft.LeaderID(); id != "" {
		return id
	}
	return m.core.control.Learned()
}

// askOthers checks for clones of this node and for a newer generation before Raft starts. The checks run in parallel, because sleeping
// machines make each time out. A clone does not switch generations.
func (m *machine) askOthers(ctx context.Context) error {
	over := make(chan error, 1)
	go func() { over <- m.histories.ask(ctx) }()
	err, later := m.copies.refuse(ctx), <-over
	if err != nil {
		return err
	}
	return later
}

// openSocket opens the unix socket for commands on this machine.
func (m *machine) openSocket(ctx context.Context) error {
	socket, err := local.Listen(ctx, m.cfg.DataDir, asOwner(m.api), m.cfg.Clock)
	if err != nil {
		return err
	}
	m.life.serve = socket.Serve
	m.later(socket.Close)
	n := local.Node{Name: m.identity.Name, Cluster: m.identity.Cluster.Name, DataDir: m.cfg.DataDir}
	if addr, err := m.cfg.ListenAddr(m.settings); err == nil && m.net.Joined() {
		n.Address = addr.String()
	}
	leave, err := local.Announce(n)
	if err != nil {
		m.cfg.Log.Debug("other users of this machine do not see this node", "error", err)
		return nil
	}
	m.later(leave)
	return nil
}

// asOwner marks all requests to a handler as coming from this machine's owner, who is an admin.
func asOwner(h http.Handler) http.Handler {
	who := local.Owner()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.ServeHTTP(w, r.WithContext(api.WithBy(r.Context(), who)))
	})
}

// info is what this node tells the cluster about itself when it registers.
func (m *machine) info() task.NodeInfo {
	i := m.host.Info()
	i.ID, i.Name, i.Version, i.Level, i.Slots, i.Voter = m.identity.NodeID, m.identity.Name, m.cfg.Version, fsm.Level, m.cfg.Slots, !m.settings.Worker
	i.Labels = slices.Clone(m.cfg.Labels)
	m.settings.Rules.Describe(&i)
	slices.SortFunc(i.Labels, func(a, b task.KV) int { return strings.Compare(a.Name, b.Name) })
	return i
}

// load returns this machine's current load, which heartbeats report to the leader.
func (m *machine) load() task.Load {
	l := m.host.Load()
	l.Awake = m.awake.State()
	return l
}

// measure returns what the metrics show of this machine.
func (m *machine) measure() observe.Machine {
	_, applied, _ := m.core.Raft.Progress()
	common := commonClock{m.cfg.Clock, m.core.clocks}.Wall()
	return observe.Machine{Version: m.cfg.Version, Level: fsm.Level, Leads: m.core.leader.Leading(), Applied: applied, ClockOffset: m.cfg.Clock.Wall().Sub(common)}
}

// events writes the events of committed entries to the audit log, and disconnects removed machines and clients.
func (m *machine) events(audit *observe.Audit) func([]task.Event) {
	return func(es []task.Event) {
		defer audit.Append(es) // last, because the audit log then releases the events for reuse
		for i := range es {
			e := &es[i]
			if m.net.Joined() && e.Kind == task.EventClientRemove { // the removal is already applied, so it cannot reconnect
				m.net.Trust.CloseClients(m.noClient)
			}
			switch {
			case !m.net.Joined() || e.Kind != task.EventNodeRemove: // a machine that leaves by itself still waits for its answer
			case e.Node == m.identity.NodeID:
				m.status.putOut(m.removedProblem(""))
			default:
				m.net.Trust.CloseNode(e.Node)
			}
		}
	}
}

// noClient reports whether this member's ledger has no client with an id.
func (m *machine) noClient(id string) (gone bool) {
	if core := m.built.Load(); core != nil { // nil while the log is replayed at start
		core.Ledger.Read(func(s *fsm.State) { gone = s.Clients.Get(id) == nil })
	}
	return gone
}

// refused is called for connections that either side refused. If an authenticated member says that this machine was removed, that is
// trusted, because it comes from a committed entry.
func (m *machine) refused(r *transport.Refusal) {
	if self := m.identity.NodeID; r.To == self && r.By != self && errors.Is(r.Reason, transport.ErrRemoved) {
		m.status.putOut(m.removedProblem(r.By))
	}
}

// removedProblem says what happened and what to type; by is the member that told, "" = this machine's own log.
func (m *machine) removedProblem(by task.NodeID) *task.Problem {
	says := ""
	if by != "" {
		says = ", says " + m.net.Name(by)
	}
	return task.NewProblem(task.ErrNotAllowed,
		fmt.Sprintf("This machine was removed from %q%s. What ran here is stopped, and nothing of it counts any more.", m.identity.Cluster.Name, says),
		"To come back as a new member: lanjobs join MACHINE --replace")
}

// watchEvery is the interval of the checks that produce this machine's status notices.
const watchEvery = 2 * time.Second

// watch looks for copies of this node, later histories of its cluster, a wrong clock and a firewall, until ctx ends.
func (m *machine) watch(ctx context.Context) error {
	clock := clockWatch{clock: m.cfg.Clock, status: m.status, clocks: m.core.clocks, name: m.net.Name}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-m.cfg.Clock.After(watchEvery):
		}
		m.copies.look(ctx)
		m.histories.follow(ctx)
		clock.look()
		text := ""
		if m.net.Gossip.UDPBlocked() {
			text = fmt.Sprintf("Other machines answer over TCP but not over UDP: a firewall is in the way. All works, but changes are noticed later; let UDP %d through.", m.net.Port())
		}
		m.status.note(aboutUDP, text)
	}
}

// notices are what lanjobs status says about this machine itself.
func (m *machine) notices() []string {
	out := m.status.sentences()
	if text := m.folder.Describe(m.disk.Trouble()); text != "" {
		out = append(out, text)
	}
	if text := clockNote(m.cfg.Clock.Wall(), nil); !m.net.Joined() && text != "" { // there is nobody to compare with
		out = append(out, text)
	}
	if err := m.core.Ledger.Broken(); err != nil {
		out = append(out, fmt.Sprintf("This machine does not understand what the others agreed on and takes no part (%v). Run the version of lanjobs that they run.", err))
	}
	return out
}
