package recovery

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/machine/local"
	"lanjobs/node/raft/histories"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// This file has the part of a recovery that chooses between two histories of one generation (node/raft/histories).

// JudgeSplit replaces the verdict of Survey for a cluster with two histories. Votes and the lengths of the logs say nothing then.
func JudgeSplit(v *apitype.RecoverView, self task.NodeID, split transport.Split) {
	if slices.ContainsFunc(v.Machines, func(s apitype.Survivor) bool { return s.Generation > v.Generation }) {
		return // a user has chosen already
	}
	for i := range v.Machines {
		v.Machines[i].Behind = 0
	}
	newest, _ := histories.Ranked(split)
	isOlder := func(own transport.Side) bool {
		return own.Node == self && histories.IsNewer(newest.Applied, own.Applied)
	}
	v.ExistsTwice = true
	v.Best = newest.Name
	v.Older = slices.ContainsFunc(split, isOlder)
	v.Refusal, v.Hint = "", ""
	if v.Older {
		v.Refusal = fmt.Sprintf("cluster %q exists twice, and %s has the newer history.", v.Cluster, newest.Name)
		v.Hint = "Recover on that machine. To keep this machine's history instead: " + paste.Command("lanjobs recover --older")
	}
}

// revokedElsewhere returns the clients and machines of a state that another side may have revoked. A side that has not told its access may
// have revoked any client.
func revokedElsewhere(state *fsm.State, self task.NodeID, split transport.Split) (clients []string, machines []task.NodeID) {
	for _, side := range split {
		if side.Node == self || side.IsCopy {
			continue
		}
		var access transport.Access
		if side.Access != nil {
			access = *side.Access
		}
		for _, c := range state.Clients {
			if !slices.Contains(access.Clients, c.ID) {
				clients = append(clients, c.ID)
			}
		}
		machines = append(machines, access.Gone...)
	}
	return clients, slices.DeleteFunc(machines, func(id task.NodeID) bool { return id == self })
}

// carryRevocations removes all tokens from a history, and whomever the other sides have removed. It returns their names.
func carryRevocations(h *raftstore.History, self task.NodeID, split transport.Split, wall time.Time) ([]string, error) {
	clients, machines := revokedElsewhere(h.State, self, split)
	h.State.Index = h.Index // the removals follow the last entry of any kind
	names, events, err := withdraw(h.State, How{KeepClients: true, Without: clients}, machines, wall.UnixMilli())
	h.Index = h.State.Index
	h.Events = append(h.Events, events)
	return names, err
}

// chosenNotice says what has become of the other history, and who has lost access.
func chosenNotice(withdrawn []string) string {
	text := "This machine's history was chosen, and all tokens were revoked. Each other machine keeps its own history in its data folder, as history-TIME.backup."
	if len(withdrawn) == 0 {
		return text
	}
	return fmt.Sprintf("%s Access revoked, because the other history does not grant it: %s. A client can return with %s, a machine with %s",
		text, strings.Join(withdrawn, ", "), paste.Command("lanjobs login"), paste.Command("lanjobs join MACHINE --replace"))
}

// KeepHistory writes the history of a stopped node into a backup file, and returns what to tell the user. The passphrase is in a file
// beside the backup, because the data folder has the same secrets anyway.
func KeepHistory(cfg local.Config, self *identity.Identity, book discovery.BookStore) (notice string, err error) {
	h, err := raftstore.ReadHistory(raftstore.Config{DataDir: cfg.DataDir, Self: self.NodeID, Generation: self.Cluster.Generation, Log: cfg.Log})
	if err != nil { // a retry would fail too, and keep the machine out for ever
		return fmt.Sprintf("This machine has joined the history that was chosen. Its own cannot be read (%v). The files are kept in the newest folder raft.lost-N of %s.", err, cfg.DataDir), nil
	}
	if h.State.Cluster.ID == "" { // a worker or a new member
		return "", nil
	}
	peers, err := book.Load(discovery.MaxPeers)
	if err != nil {
		return "", err
	}
	head := transport.BackupHead{Format: transport.BackupFormat, Cluster: self.Cluster.Name, ClusterID: self.Cluster.ID,
		Created: cfg.Clock.Wall().UTC().Truncate(time.Second), Node: self.Name, Version: cfg.Version}
	for _, n := range h.State.Nodes.Members() { // a restore asks them whether the cluster still runs, and whom it has removed
		head.Seeds = append(head.Seeds, peers[n.Info.ID].Addrs...)
	}
	plain, err := Pack(head, h.State.Snapshot(), self.Cluster.Generation)
	if err != nil {
		return "", err
	}
	passphrase := rand.Text()
	sealed, err := transport.SealBackup(plain, []byte(passphrase))
	if err != nil {
		return "", err
	}
	name := filepath.Join(cfg.DataDir, "history-"+head.Created.Format("20060102T150405Z"))
	backupFile, passphraseFile := name+".backup", name+".passphrase"
	if err := fsync.WriteFile(passphraseFile, []byte(passphrase+"\n")); err != nil {
		return "", err
	}
	if err := fsync.WriteFile(backupFile, sealed); err != nil {
		return "", errors.Join(err, fileop.Remove(passphraseFile)) // on a full disk, each start would leave another one
	}
	return "This machine has joined the history that was chosen. Its own is kept as a backup. To look at it: " +
		paste.Command("lanjobs backup show %s --passphrase-file %s", backupFile, passphraseFile), nil
}
