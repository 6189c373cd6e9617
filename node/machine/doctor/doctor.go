package doctor

import (
	"io/fs"
	"time"

	"lanjobs/node/machine/gpus"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/firewall"
	"lanjobs/task/system/mswin"
	"lanjobs/task/system/power"
	"lanjobs/task/system/reading"
	"lanjobs/task/text/paste"
)

// Facts describes a machine and its cluster. It is the input of all checks of "lanjobs doctor".
type Facts struct {
	OS      string // runtime.GOOS
	Version string
	Program string

	Disk    Disk
	Folder  Folder
	Sleep   Sleep
	GPUs    gpus.Found
	Systemd Systemd
	// Quarantined is true if macOS blocks the program until the user allows it.
	Quarantined bool
	FileVault   FileVault
	User        string           // on Windows only: the account of this process, or "" if it is not known
	Hiberboot   power.Hiberboot  // on Windows only
	Blocks      []firewall.Block // on Windows only, for all programs
	// Failed lists the calls of the operating system that hang or fail.
	Failed []reading.Failure

	// Unreadable says why the cluster's state on this machine cannot be read whole. It is nil if it can.
	Unreadable *task.Problem
	// Foreign says why the folder cannot become a data folder. It is nil if it can.
	Foreign *task.Problem

	// Node is nil if no node runs on this machine.
	Node *Node
	// Stopped means that the data folder has a node, which does not run.
	Stopped bool
}

// Disk describes the disk that holds the data folder.
type Disk struct {
	System  string // the file system: ext4, apfs
	Network bool   // the folder is on a network share
	FreeMB  int
	Syncs   []time.Duration // durations of small synced writes, sorted
	Err     error
}

// Folder describes the data folder.
type Folder struct {
	Path         string
	Mode         fs.FileMode // 0 if the folder does not exist yet
	OpenTo       []string    // the other users who may access the folder, on Windows
	Socket       string
	Spaced       string // a folder of tasks or setups whose path has a space, or ""
	MaxSocketLen int    // the longest socket path that the operating system allows, in bytes
}

// Sleep says whether this machine goes to sleep when it is idle.
type Sleep struct {
	Known  bool
	Sleeps bool
	After  time.Duration // idle time before the machine sleeps, or 0 if unknown
	How    string        // the source of this information, such as "pmset"
}

// Node has the facts that only a running node knows.
type Node struct {
	Name    string
	Member  bool
	Seat    bool // the node is a voter now
	Limits  task.Limits
	Laptop  bool // the machine has a battery
	Awake   task.Awake
	Service bool
	Tempo   float64 // the factor of Raft's timeouts
	JobPath string  // the PATH variable that jobs get
	First   bool    // the node is process 1 of a container
	Port    int
	Addrs   []Addr // the addresses that the node announces, the best first
	Peers   []Peer
	Voters  []Voter
	Behind  []string // the names of the voters that are not up to date
	Members int      // number of machines in the cluster
	Leader  bool
	// Dependency says on which machine the cluster depends because two voters cannot reach each other. It is "" if there is none.
	Dependency string
	// OnlyVoter names the machine that a user has chosen to hold the only vote.
	OnlyVoter string
	// Standstill and StandstillFix are set if the cluster has lately waited for other voters, and this machine could hold the only vote.
	Standstill, StandstillFix string
	// LeaderFailed is true if the leader has not answered the doctor's request. Its heartbeats may still arrive on an old connection.
	LeaderFailed bool
	// VPNAdvice is set if this machine has a VPN, and has lost its cluster.
	VPNAdvice string
	// Unplugged is true if none of the announced addresses is connected to a network.
	Unplugged bool

	Runtimes []task.RuntimeStatus // those of docker and podman that are installed
	RunAs    string

	TaskRights mswin.Rights // on Windows only

	Wake *Wake // nil with --wake never

	IdleLockOnly bool      // logind lets the node block only its own idle action, not the sleep that a desktop asks for
	Blocked      bool      // macOS seems to keep the node from the local network
	Protected    Protected // on macOS only
}

// Addr is an address that this node announces, with its interface.
type Addr struct{ Addr, Interface string }

// Peer has the results of testing the connection to another member.
type Peer struct {
	Name    string
	OS      string
	Version string
	TooOld  bool          // that version does not work together with this one
	Away    time.Duration // how long gossip has not heard the peer; 0 while it does
	Err     error         // error of the call to this peer
	Down    bool          // the peer's machine is on, but refuses connections to the cluster port
	// Untested is set for a peer that was not dialled. Late is set if Err is probably due to machines that are short of CPU time.
	Untested, Late bool

	Asleep     bool // the peer has announced its sleep, and has not answered that it is awake
	SaysAsleep bool // it has answered that it sleeps, as a Mac does in a dark wake
	Sought     bool // this node dials it twice a minute, because it may be unable to call
	Heard      bool // the leader hears the peer, or the peer has refused this node
	Frozen     bool // its machine is on, but its node hardly gets to run
	Stopped    bool // its node has announced its stop
	Leads      bool // this node takes it for the leader
	WasBlocked bool // it accepted no incoming connections when it last answered

	Disk       task.DiskTrouble
	Port       int  // the peer's cluster port, if it is known
	Blocked    bool // the peer accepts no incoming connections, and is reached by a detour
	Detour     bool // the peer has reached this machine by a detour
	CutOff     bool // neither machine has had a direct connection to the other for a while
	Stalls     bool // its port has accepted a connection, but the handshake has not ended
	ThroughVPN bool // one of the two machines has left the LAN
	// RoundTrip is the median time of some calls on an open connection, or 0 if it was not measured.
	RoundTrip time.Duration
	// Ahead is how far the peer's wall clock is ahead of ours. It is valid if HasClock is set.
	HasClock bool
	Ahead    time.Duration
	// The results of the peer's calls back to this machine. They are valid if Probed is set.
	Probed    bool
	Failed    []Failed // the addresses of this machine that the peer could not reach
	Reached   int
	Sent, Got int // UDP probes sent from this machine to the peer, and how many were answered
	BackSent  int // UDP probes sent from the peer to this machine
	BackGot   int
}

// Failed is an address that did not answer.
type Failed struct{ Addr, Why string }

// Voter describes a voting member of the cluster.
type Voter struct {
	Name    string
	Host    string // identifies the voter's physical machine; "" if unknown
	Answers bool
}

// Judge runs all checks that apply to the facts, and returns their findings.
func Judge(f *Facts) []apitype.Finding {
	checks := []struct {
		name  string
		check func(*Facts) apitype.Finding
		node  bool // the check needs a running node
		wakes bool // the check is for a node with --wake auto
		of    string
	}{
		{name: "binary", check: binary}, {name: "disk", check: dataDisk}, {name: "folder", check: folder}, {name: "paths", check: paths},
		{name: "sleep", check: sleep}, {name: "gpus", check: cards}, {name: "quarantine", check: quarantine, of: "darwin"},
		{name: "filevault", check: fileVault, of: "darwin"}, {name: "tasks", check: taskFolders, node: true, of: "darwin"},
		{name: "programs", check: programs, node: true}, {name: "service", check: service, node: true}, {name: "limits", check: limits, node: true},
		{name: "rights", check: taskRights, node: true, of: "windows"},
		{name: "containers", check: containers, node: true, of: "linux"},
		{name: "awake", check: keptAwake, node: true}, {name: "clock", check: clock, node: true},
		{name: "alarm", check: alarm, node: true, wakes: true}, {name: "wakeonlan", check: wakeOnLAN, node: true, wakes: true},
		{name: "suspend", check: suspend, node: true, wakes: true},
		{name: "privacy", check: diskAccess, node: true, of: "darwin"}, {name: "lan", check: localNetwork, node: true, of: "darwin"},
		{name: "shutdown", check: shutdown, node: true, of: "windows"}, {name: "firewall", check: blockRules, node: true, of: "windows"},
		{name: "ports", check: ports, node: true}, {name: "network", check: network, node: true}, {name: "address", check: address, node: true},
		{name: "disks", check: disks, node: true}, {name: "quorum", check: quorum, node: true}, {name: "voters", check: voters, node: true},
	}
	var out []apitype.Finding
	if p := f.Foreign; p != nil {
		out = append(out, apitype.Finding{Check: "folder", Level: apitype.LevelBad, Text: p.Detail, Fix: p.Hint})
	}
	if p := f.Unreadable; p != nil {
		out = append(out, apitype.Finding{Check: "ledger", Level: apitype.LevelBad, Text: p.Detail, Fix: p.Hint})
	}
	for _, c := range checks {
		lacksNode := c.node && f.Node == nil
		isForOtherSystem := c.of != "" && c.of != f.OS
		if lacksNode || isForOtherSystem {
			continue
		}
		if c.wakes && f.Node.Wake == nil {
			continue
		}
		finding := c.check(f)
		finding.Check = c.name
		out = append(out, finding)
	}
	out = append(out, task.Map(f.Failed, failedReading)...)
	if f.Node == nil {
		fix := paste.Command("lanjobs init") + ", or " + paste.Command("lanjobs join MACHINE")
		if f.Stopped {
			fix = "Start it: " + paste.Command("lanjobs restart")
		}
		out = append(out, apitype.Finding{Check: "node", Level: apitype.LevelWarn, Text: "no node runs here, so the checks that need a running node were skipped", Fix: fix})
	}
	return out
}

func ok(text string) apitype.Finding { return apitype.Finding{Level: apitype.LevelOK, Text: text} }
func warn(text, fix string) apitype.Finding {
	return apitype.Finding{Level: apitype.LevelWarn, Text: text, Fix: fix}
}
func bad(text, fix string) apitype.Finding {
	return apitype.Finding{Level: apitype.LevelBad, Text: text, Fix: fix}
}
func unknown(text string) apitype.Finding {
	return apitype.Finding{Level: apitype.LevelUnknown, Text: text}
}
