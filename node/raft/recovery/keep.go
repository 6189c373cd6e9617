package recovery

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"lanjobs/node/machine/local"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

const switched = "This machine has joined its cluster after a recovery or restore, which began with an older or newer state than this machine had."

// KeepHistory writes the history of a stopped node into a backup file, and returns what to tell the user. It does nothing if the next
// generation began with exactly this history. It compares content, because a restored log repeats indexes and terms. The passphrase is in
// a file beside the backup, because the data folder has the same secrets anyway.
func KeepHistory(cfg local.Config, self *identity.Identity, next identity.ClusterInfo, book discovery.BookStore) (notice string, err error) {
	h, err := raftstore.ReadHistory(raftstore.Config{DataDir: cfg.DataDir, Self: self.NodeID, Generation: self.Cluster.Generation, Log: cfg.Log})
	if err != nil { // a retry would fail too, and keep the machine out for ever
		return fmt.Sprintf("%s Its own cannot be read (%v). The files are kept in the newest folder raft.lost-N of %s.", switched, err, cfg.DataDir), nil
	}
	if h.State.Cluster.ID == "" { // a worker or a new member
		return "", nil
	}
	digest, err := digestOf(h.State)
	if err != nil || digest == next.BeganWith {
		return "", err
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
	return switched + " Any changes that only this machine knew are missing there. Its own history is kept as a backup. To look at it: " +
		paste.Command("lanjobs backup show %s --passphrase-file %s", backupFile, passphraseFile), nil
}
