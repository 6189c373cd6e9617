package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"lanjobs/fsm"
	"lanjobs/node/api"
	"lanjobs/node/files/logstore"
	"lanjobs/node/files/storage"
	"lanjobs/node/files/transfer"
	"lanjobs/node/machine/disk"
	"lanjobs/node/machine/doctor/peers"
	"lanjobs/node/machine/gpus"
	"lanjobs/node/machine/host"
	"lanjobs/node/machine/local"
	"lanjobs/node/machine/notices"
	"lanjobs/node/machine/sleepwatch"
	"lanjobs/node/machine/upgrade"
	"lanjobs/node/members/admission"
	"lanjobs/node/members/clocks"
	"lanjobs/node/members/clones"
	"lanjobs/node/members/generations"
	"lanjobs/node/members/installer"
	"lanjobs/node/members/network"
	"lanjobs/node/monitor/observe"
	"lanjobs/node/raft/raftstore"
	"lanjobs/node/raft/voters"
	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/system/async"
	"lanjobs/task/system/power"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// instance is a node from one start to its stop: a Core with real storage, network and runner. buildInstance creates the parts in dependency
// order, and close closes them in reverse.
//
// It has many fields because it holds every part of the node, one field each. The parts keep their own state.
type instance struct {
	cfg      local.Config
	settings local.Settings
	identity *identity.Identity
	store    *local.Store
	stores   *raftstore.Stores

	host   *host.Host
	gpus   *gpus.Finder
	folder disk.Folder
	disk   *disk.Monitor
	awake  *power.Awake
	waking waking
	sleep  *sleepwatch.Watch
	runner *runner.Runner
	limits atomic.Value                  // a string that says how the runner enforces resource limits; unset until the runner is open
	opened atomic.Pointer[runner.Runner] // the field runner, for goroutines that may read it before it is set
	logs   *logstore.Store
	meter  *storage.Meter
	files  *transfer.Service
	paths  preflight.Probes // looks at paths for other members

	upgrades  *upgrade.Upgrader
	installer *installer.Installer

	net         *network.Network
	core        *Core
	built       atomic.Pointer[Core] // the field core, for goroutines that may read it before it is set
	admission   *admission.Admission
	api         *api.API
	outage      *voters.Outage
	clones      *clones.Detector
	generations *generations.Tracker
	peers       *peers.Tester
	metrics     *observe.Metrics
	history     *observe.History

	status   *notices.Board
	life     lifecycle
	cleanups []func() error
}

// onClose registers a clean-up function. close runs them in reverse order.
func (inst *instance) onClose(f func() error) { inst.cleanups = append(inst.cleanups, f) }

// close closes all parts of the node in reverse order. It must be called after run has returned.
func (inst *instance) close() error {
	var errs []error
	for _, f := range slices.Backward(inst.cleanups) {
		errs = append(errs, f())
	}
	inst.cleanups = nil
	return errors.Join(errs...)
}

// buildInstance builds a node on its data folder. It locks the folder first, opens the audit log before the ledger, and starts Raft before
// the worker. again is true for a restart within the same process.
func buildInstance(ctx context.Context, cfg local.Config, again bool) (inst *instance, err error) {
	inst = &instance{cfg: cfg, status: notices.NewBoard(cfg.Log), life: newLifecycle(cfg.Clock)}
	inst.folder.Dir, inst.folder.Needs = cfg.DataDir, local.StoreFile
	inst.disk = disk.NewMonitor(cfg.Clock, inst.folder.Try)
	inst.folder.Reserve = &disk.Reserve{Path: filepath.Join(cfg.DataDir, disk.ReserveFile)}
	inst.disk.Reserve = inst.folder.Reserve
	inst.onClose(inst.folder.Reserve.Close)
	if !again {
		inst.saveForeignFiles()
		inst.folder.RoomToStart()
	}
	inst.disk.Reopen = func() { inst.life.end(0, outcome{restart: true}) }
	inst.host = host.New(cfg.Clock, inst.folder.Free)
	defer func() {
		if err != nil {
			inst.recordStop()
			err = errors.Join(err, inst.close())
			inst = nil
		}
	}()
	if err := inst.openFolder(); err != nil {
		return inst, err
	}
	if err := inst.recordStart(again); err != nil {
		return inst, err
	}
	// The next steps may wait seconds for other machines. Meanwhile, kill tasks from the node's previous run when their leases expire.
	starting, started := context.WithCancel(ctx)
	defer started()
	if dir, err := cfg.RunnerDir(); err == nil {
		go runner.EndOverdue(starting, dir, cfg.Clock, cfg.Log)
	}
	inst.gpus = gpus.Find(ctx, gpus.ThisSystem(), inst.settings.Rules.GPUs, cfg.Clock)
	inst.metrics, inst.history = observe.NewMetrics(inst.measure), observe.NewHistory(cfg.Clock)
	audit, err := inst.openAudit(ctx)
	if err != nil {
		return inst, err
	}
	if err := inst.openNetwork(); err != nil {
		return inst, err
	}
	lastStart, err := inst.askOthers(ctx)
	if err != nil {
		return inst, err
	}
	incarnation, err := inst.store.NextIncarnation(lastStart)
	if err != nil {
		return inst, err
	}
	inst.sleep = inst.newSleepWatch()
	inst.awake = power.NewAwake(power.AwakeConfig{Policy: inst.settings.Rules.KeepAwake(), Inhibitor: cfg.Inhibitor, OnBattery: inst.host.OnBattery, Clock: cfg.Clock, Log: cfg.Log})
	if err := inst.openFiles(); err != nil {
		return inst, err
	}
	inst.openUpgrades()
	inst.openInstaller()
	if err := inst.openCore(ctx, incarnation, audit); err != nil {
		return inst, err
	}
	inst.peers = inst.newPeerTester()
	inst.admission = admission.New(admission.Config{Cluster: inst.identity.Cluster, Ledger: backend{inst}, Addresses: inst.addresses, Clock: cfg.Clock, Log: cfg.Log,
		Met: func(id task.NodeID, p discovery.Peer) { inst.net.Book.Update(id, p) }})
	if inst.api, err = inst.newAPI(audit); err != nil {
		return inst, err
	}
	if !cfg.Embedded {
		return inst, inst.openSocket(ctx)
	}
	return inst, nil
}

// openNetwork sets up the networking that connects this node to the other members.
func (inst *instance) openNetwork() (err error) {
	listen, err := inst.cfg.ListenAddr(inst.settings)
	if err != nil && inst.identity.Member() {
		return err
	}
	inst.generations = inst.newGenerationTracker()
	cfg := network.Config{Self: inst.identity, Listen: listen, DataDir: inst.cfg.DataDir, Version: inst.cfg.Version, Seeds: inst.settings.Seeds, VPN: inst.settings.VPN,
		System: network.ThisSystem(), Store: inst.store, Book: inst.store.Book(),
		Clock: inst.cfg.Clock, Log: inst.cfg.Log, About: inst.info, Out: inst.status.Excluded, Refused: inst.refused, OtherGeneration: inst.generations.Record,
		Authority: backend{inst}.authority}
	AskCore(&cfg, inst.built.Load)
	inst.net, err = network.Open(cfg)
	if err != nil {
		return err
	}
	inst.onClose(inst.net.Close)
	inst.generations.Net = inst.net
	return inst.openClones()
}

// leader returns the leader of this node's cluster generation, or "" if none is known.
func (inst *instance) leader() task.NodeID { return inst.core.knownLeader() }

// askOthers asks the members whether a clone of this node is running, and whether the cluster was recovered. The two checks run
// in parallel, because each may wait for a timeout. If both fail, the error about the clone is returned. Call it before Raft starts.
// This start needs a higher number than lastStart.
func (inst *instance) askOthers(ctx context.Context) (lastStart uint64, err error) {
	over := make(chan error, 1)
	go func() { over <- inst.generations.Ask(ctx) }()
	lastStart, cloned := inst.clones.Refuse(ctx)
	return lastStart, cmp.Or(cloned, <-over)
}

// openSocket opens the unix socket for commands on this machine.
func (inst *instance) openSocket(ctx context.Context) error {
	socket, err := transport.ListenSocket(ctx, inst.cfg.DataDir)
	if err != nil {
		return err
	}
	inst.life.socket = socket
	inst.onClose(func() error {
		_ = socket.Close() // closing fails harmlessly if the API server has already closed the socket
		return nil
	})
	n := local.Node{Name: inst.identity.Name, Cluster: inst.identity.Cluster.Name, DataDir: inst.cfg.DataDir}
	if addr, err := inst.cfg.ListenAddr(inst.settings); err == nil && inst.net.Joined() {
		n.Address = addr.String()
	}
	leave, err := local.Announce(n)
	if err != nil {
		inst.cfg.Log.Debug("cannot make this node visible to other users of this machine", "error", err)
		return nil
	}
	inst.onClose(leave)
	return nil
}

// info returns the description that this node sends to the leader when it registers.
func (inst *instance) info() task.NodeInfo {
	i := inst.host.Info()
	i.ID = inst.identity.NodeID
	i.Name = inst.identity.Name
	i.Version = inst.cfg.Version
	i.Level = inst.level()
	i.Slots = inst.cfg.Slots
	i.Voter = !inst.settings.Worker
	i.Labels = slices.Clone(inst.cfg.Labels)
	i.Limits, _ = inst.limits.Load().(string)
	inst.settings.Rules.Describe(&i)
	inst.gpus.Found().Describe(&i)
	slices.SortFunc(i.Labels, func(a, b task.KV) int { return strings.Compare(a.Name, b.Name) })
	return i
}

// load returns this machine's current load, which heartbeats report to the leader.
func (inst *instance) load() task.Load {
	l := inst.host.Load()
	if inst.cfg.HideCPUSpeed {
		l.Probe = task.Probe{}
	}
	l.Awake = inst.awake.State()
	var cards task.NodeInfo
	inst.gpus.Found().Describe(&cards)
	l.GPUSum = cards.GPUSum()
	if r := inst.opened.Load(); r != nil {
		l.Containers = r.Containers()
	}
	return l
}

// measure returns the current values of this machine's metrics.
func (inst *instance) measure() observe.Machine {
	_, applied, _ := inst.core.Raft.Progress()
	common := inst.core.clocks.Common().Wall()
	return observe.Machine{Version: inst.cfg.Version, Level: fsm.Level, Leads: inst.core.leader.Leading(), Applied: applied, ClockOffset: inst.cfg.Clock.Wall().Sub(common)}
}

// events writes the events of committed Raft entries to the audit log, and disconnects removed machines and clients.
func (inst *instance) events(audit *observe.Audit) func([]task.Event) {
	return func(es []task.Event) {
		defer audit.Append(es) // must run last, because the events may be overwritten afterwards
		for i := range es {
			switch e := &es[i]; {
			case !inst.net.Joined():
			case e.Kind == task.EventClientRemove: // the client cannot reconnect, because the ledger no longer lists it
				inst.net.Trust.CloseClients(inst.noClient)
			case e.Kind != task.EventNodeRemove: // a machine that leaves by itself stays connected, because it waits for a response
			case e.Node == inst.identity.NodeID:
				inst.status.Exclude(inst.removedProblem(""))
			default:
				inst.net.Trust.CloseNode(e.Node)
			}
		}
	}
}

// noClient reports whether a client id is missing from this member's ledger.
func (inst *instance) noClient(id string) (gone bool) {
	if core := inst.built.Load(); core != nil { // nil during start-up, while Raft replays its log
		core.Ledger.Read(func(s *fsm.State) { gone = s.Clients.Get(id) == nil })
	}
	return gone
}

// refused is called when either side refuses a connection. If a member says that this node was removed, this node stops. The member is
// authenticated and has the removal from a committed entry, so it can be trusted.
func (inst *instance) refused(r *transport.Refusal) {
	if self := inst.identity.NodeID; r.To == self && r.By != self && errors.Is(r.Reason, transport.ErrRemoved) {
		inst.status.Exclude(inst.removedProblem(r.By))
	}
}

// removedProblem returns the error that tells the user that this machine was removed. by is the member that reported the removal, or "" if
// this machine read it in its own log.
func (inst *instance) removedProblem(by task.NodeID) *task.Problem {
	says := ""
	if by != "" {
		says = ", says " + inst.net.Name(by)
	}
	return task.NewProblem(task.ErrNotAllowed,
		fmt.Sprintf("This machine was removed from %q%s. Its tasks were stopped, and their results are ignored.", inst.identity.Cluster.Name, says),
		"To come back as a new member: "+paste.Command("lanjobs join MACHINE --replace"))
}

// watch regularly checks for clones of this node, a newer cluster generation, an old leader, a wrong clock and blocked UDP, until ctx ends.
func (inst *instance) watch(ctx context.Context) error {
	clock := clocks.Watch{Clock: inst.cfg.Clock, Status: inst.status, Members: inst.core.clocks, Name: inst.net.Name}
	outdated := inst.clones.NewOutdatedStart()
	for async.Tick(ctx, inst.cfg.Clock, notices.CheckEvery) {
		inst.clones.Check(ctx)
		outdated.Check(ctx)
		inst.generations.Follow(ctx)
		clock.Check()
		inst.status.Note(notices.AboutOldLeader, inst.oldLeaderNotice())
		blocked, text := "", ""
		if inst.net.Blocked() {
			blocked = network.BlockedNotice
		} else if inst.net.Gossip.UDPBlocked() {
			text = fmt.Sprintf("Other machines answer over TCP but not over UDP, probably because of a firewall. The cluster works, but notices changes later. Open UDP port %d.", inst.net.Port())
		}
		inst.status.Note(notices.AboutBlocked, blocked)
		inst.status.Note(notices.AboutUDP, text)
	}
	return nil
}

// notices returns the warnings that `lanjobs status` shows about this machine.
func (inst *instance) notices() []string {
	out := inst.status.Sentences()
	if text := inst.folder.Describe(inst.disk.Trouble()); text != "" {
		out = append(out, text)
	}
	if text := inst.core.copyNotice(); text != "" {
		out = append(out, text)
	}
	if text := inst.core.splits.notice(); text != "" {
		out = append(out, text)
	}
	if advice := inst.vpnAdvice(); advice != "" {
		out = append(out, "This machine has a VPN, and reaches no other machine. "+advice)
	}
	if text := inst.darkWakeNotice(); text != "" {
		out = append(out, text)
	}
	if err := inst.gpus.Found().CheckChoice(); err != nil {
		out = append(out, err.Error()+".")
	}
	if text := clocks.Notice(inst.cfg.Clock.Wall(), nil); !inst.net.Joined() && text != "" { // a standalone node has no other clocks to compare with
		out = append(out, text)
	}
	return out
}
