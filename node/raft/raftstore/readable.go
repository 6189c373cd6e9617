package raftstore

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"lanjobs/fsm"
	"lanjobs/node/raft/boltfile"
)

// CheckReadable returns an error if the ledger in a data folder cannot be rebuilt whole, because the snapshot that a start would use or an
// entry after it does not decode. It changes nothing. The error wraps fsm.ErrUnknownCommand if a newer version wrote them.
//
// It does not report files that are lost, locked or fail their own checks. Open finds those, and can replace them from other members.
func CheckReadable(dataDir string) error {
	c := Config{DataDir: dataDir}
	index, err := checkSnapshot(os.DirFS(c.dir()))
	if err != nil {
		return err
	}
	if info, err := os.Stat(c.file()); err != nil || info.Size() == 0 {
		return nil
	}
	var undecoded error
	_ = boltfile.Guard(func() error {
		return eachStored(c.file(), index+1, func(e *raft.Log) error {
			if e.Type != raft.LogCommand {
				return nil
			}
			if _, err := fsm.DecodeEntry(e.Data); err != nil {
				undecoded = fmt.Errorf("entry %d: %w", e.Index, err)
			}
			return undecoded
		})
	})
	return undecoded
}

// snapshotMeta is the part of a snapshot's meta.json that says which snapshot is the newest, and whether it is intact.
type snapshotMeta struct {
	Term, Index uint64
	CRC         []byte
	folder      string
}

// checkSnapshot decodes the newest snapshot that matches its checksum, and returns its log index, or 0 if there is none.
func checkSnapshot(dir fs.FS) (index uint64, err error) {
	names, _ := fs.Glob(dir, "snapshots/*/meta.json") // Glob fails only for an invalid pattern
	var metas []snapshotMeta
	for _, name := range names {
		meta := snapshotMeta{folder: path.Dir(name)}
		if text, err := fs.ReadFile(dir, name); err == nil && json.Unmarshal(text, &meta) == nil && path.Ext(meta.folder) != ".tmp" {
			metas = append(metas, meta)
		}
	}
	slices.SortFunc(metas, func(a, b snapshotMeta) int { return cmp.Or(cmp.Compare(b.Term, a.Term), cmp.Compare(b.Index, a.Index)) })
	for _, meta := range metas {
		intact, err := meta.decode(dir)
		if !intact {
			continue // Open sets it aside
		}
		if err != nil {
			return 0, fmt.Errorf("snapshot %s: %w", path.Base(meta.folder), err)
		}
		return meta.Index, nil
	}
	return 0, nil
}

// decode reports whether a snapshot matches its checksum, and returns why it does not decode.
func (m snapshotMeta) decode(dir fs.FS) (intact bool, undecoded error) {
	file, err := dir.Open(path.Join(m.folder, "state.bin"))
	if err != nil {
		return false, nil
	}
	defer file.Close()
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	_, undecoded = fsm.Read(io.TeeReader(file, sum))
	_, err = io.Copy(sum, file)
	return err == nil && bytes.Equal(sum.Sum(nil), m.CRC), undecoded
}

// eachStored opens a Raft log for reading, and calls f for each of its entries from an index on.
func eachStored(file string, from uint64, f func(*raft.Log) error) (err error) {
	opts := boltfile.Options()
	opts.ReadOnly = true
	log, err := raftboltdb.New(raftboltdb.Options{Path: file, BoltOptions: opts, MsgpackUseNewTimeFormat: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	first, err := log.FirstIndex()
	if err != nil {
		return err
	}
	return eachEntry(log, max(first, from), f)
}
