package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/hashicorp/raft"
	berrors "go.etcd.io/bbolt/errors"

	"lanjobs/node/raft/boltfile"
)

// errAltered means that an entry or a snapshot was read, but is not what was written. Waiting for the disk does not help then.
var errAltered = errors.New("it has changed on the disk")

// castagnoli is a function, so that commands without a node do not build the table. The library builds it once.
func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

// checksumOf returns the CRC-32C of all that Raft and the ledger use of an entry. It is stored, so its definition must never change.
func checksumOf(e *raft.Log) []byte {
	head := make([]byte, 0, 40)
	for _, n := range []uint64{e.Index, e.Term, uint64(e.Type), uint64(e.AppendedAt.Unix()), uint64(e.AppendedAt.Nanosecond())} {
		head = binary.BigEndian.AppendUint64(head, n)
	}
	sum := crc32.Update(crc32.Checksum(head, castagnoli()), castagnoli(), e.Data)
	return binary.BigEndian.AppendUint32(head[:0], sum)
}

// checksummedLog is a Backend that stores a checksum in the field Extensions of each entry. Raft never sees it, so its messages stay as
// they are. Releases up to 0.10 ignore the field, and write entries without a checksum.
type checksummedLog struct{ Backend }

// StoreLog implements raft.LogStore.
func (l checksummedLog) StoreLog(e *raft.Log) error { return l.StoreLogs([]*raft.Log{e}) }

// StoreLogs implements raft.LogStore. It changes copies, because Raft also sends the entries to followers.
func (l checksummedLog) StoreLogs(entries []*raft.Log) error {
	copies := make([]*raft.Log, len(entries))
	for i, e := range entries {
		copies[i] = new(*e)
		copies[i].Extensions = checksumOf(e)
	}
	return l.Backend.StoreLogs(copies)
}

// GetLog implements raft.LogStore. For a damaged entry, the error wraps errAltered.
func (l checksummedLog) GetLog(index uint64, into *raft.Log) error {
	// Every release stores the field Extensions. If damage has hit its name, this value stays, and the entry does not pass as an old one.
	e := raft.Log{Extensions: []byte{0}}
	err := boltfile.Guard(func() error { return l.Backend.GetLog(index, &e) })
	switch {
	case errors.Is(err, raft.ErrLogNotFound), errors.Is(err, boltfile.ErrDamaged), errors.Is(err, berrors.ErrDatabaseNotOpen):
		return err
	case err != nil:
		return fmt.Errorf("%w, and does not decode", errAltered)
	case e.Index != index:
		return fmt.Errorf("%w, and has the index %d", errAltered, e.Index)
	case len(e.Extensions) > 0 && !bytes.Equal(e.Extensions, checksumOf(&e)):
		return fmt.Errorf("%w, and fails its checksum", errAltered)
	}
	e.Extensions = nil
	*into = e
	return nil
}

// coveredLog is a Backend on which a damaged entry counts as deleted if the newest snapshot covers it. Raft then sends that snapshot to a
// member that needs the entry. So a start need not read these entries, which are most of the log.
type coveredLog struct {
	Backend
	stores *Stores
}

// GetLog implements raft.LogStore.
func (l coveredLog) GetLog(index uint64, into *raft.Log) error {
	err := l.Backend.GetLog(index, into)
	if !errors.Is(err, errAltered) {
		return err
	}
	if snapshot := l.stores.snapshotIndex(); index <= snapshot {
		l.stores.Repairs.addCovered(index, snapshot)
		l.stores.Log.Warn("an old entry of the cluster's log is damaged, and a snapshot replaces it; check this machine's disk", "entry", index, "error", err)
		return raft.ErrLogNotFound
	}
	l.stores.reportDamage(fmt.Errorf("entry %d: %w", index, err))
	return err
}
