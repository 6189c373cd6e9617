package syncer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/system"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
)

// store is what a line keeps in RecordDir: its record, the answers of its rows (answers.go), and the locks on both.
type store struct {
	cfg          *Config
	record       *record // nil before read
	packs        *packs
	formerRecord string // the path of the record of Config.FormerKey, or ""
	unlocks      []func()
}

func newStore(cfg *Config) *store {
	st := &store{cfg: cfg, packs: newPacks(recordBase(cfg.Dir, cfg.Key) + recordSuffix)}
	if cfg.FormerKey != "" && cfg.FormerKey != cfg.Key {
		st.formerRecord = recordBase(cfg.Dir, cfg.FormerKey) + recordSuffix
	}
	return st
}

// RecordDir is the folder beside the results that has one record for each line.
const RecordDir = ".lanjobs-sync"

const recordSuffix = ".record"

func recordBase(dir, key string) string { return filepath.Join(dir, RecordDir, Digest(key)) }

// HasRecord reports whether a line with this key has written results into a folder.
func HasRecord(dir, key string) bool {
	_, err := os.Stat(recordBase(dir, key) + recordSuffix)
	return err == nil
}

// lockAll waits until no other run uses the record of the line, or its former one.
func (st *store) lockAll(ctx context.Context) error {
	keys := []string{st.cfg.Key}
	if st.formerRecord != "" {
		keys = append(keys, st.cfg.FormerKey)
	}
	slices.Sort(keys) // or two runs could each wait for the other's lock
	for _, key := range keys {
		if err := st.lock(ctx, recordBase(st.cfg.Dir, key)+".lock"); err != nil {
			return fmt.Errorf("cannot keep the record of --sync in %s: %w", st.cfg.Dir, err)
		}
	}
	return nil
}

func (st *store) lock(ctx context.Context, path string) error {
	if st.cfg.DryRun {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	if file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o666); err == nil { // LockFile would keep out the folder's other users
		_ = file.Close()
	}
	for first := true; ; first = false {
		switch unlock, free, err := system.LockFile(path); {
		case errors.Is(err, errors.ErrUnsupported):
			st.cfg.Say("lanjobs: note: the disk of %s has no locks. Do not run this command twice at once.", st.cfg.Dir)
			return nil
		case err != nil:
			return err
		case free:
			st.unlocks = append(st.unlocks, unlock)
			return nil
		case first:
			st.cfg.Say("lanjobs: another %s is making these results in %s; waiting for it to end …", paste.Command("lanjobs run --sync"), st.cfg.Dir)
		}
		if !async.Sleep(ctx, st.cfg.Clock, time.Second/4) {
			return context.Cause(ctx)
		}
	}
}

// read reads the record, and says so if it is damaged.
func (st *store) read() (err error) {
	st.record, err = readRecord(recordBase(st.cfg.Dir, st.cfg.Key) + recordSuffix)
	if err != nil {
		return err
	}
	fate := "Results that it no longer lists count as done if they are newer than their sources."
	if st.cfg.HasRows {
		st.record.version = rowsVersion
		fate = "Output that it no longer lists is made again."
	}
	if st.record.damaged > 0 {
		st.cfg.Say("lanjobs: note: %s is damaged. %s", st.record.path, fate)
	}
	return nil
}

// save makes the answers survive a power cut, and then the record that refers to them.
func (st *store) save() error {
	if st.cfg.DryRun {
		return nil
	}
	if err := st.packs.sync(); err != nil {
		return fmt.Errorf("cannot write the record of --sync: %w", err)
	}
	return st.record.save()
}

func (st *store) close() {
	st.packs.stopReading()
	_ = st.packs.stopWriting() // the record has no answer that was not synced
	for _, unlock := range st.unlocks {
		unlock()
	}
	st.unlocks = nil
}

// otherRecords reads the records of the folder's other lines.
func (st *store) otherRecords() (others []*record) {
	dir := filepath.Dir(st.record.path)
	list, _ := os.ReadDir(dir) // without a record, a file counts as the user's, which is safe
	for _, file := range list {
		path := filepath.Join(dir, file.Name())
		if path == st.record.path || !strings.HasSuffix(path, recordSuffix) {
			continue
		}
		if other, err := readRecord(path); err == nil {
			others = append(others, other)
		}
	}
	return others
}

func (st *store) mayHaveOtherRecords() bool {
	dir := filepath.Dir(st.record.path)
	list, err := os.ReadDir(dir)
	return err != nil || slices.ContainsFunc(list, func(file os.DirEntry) bool {
		path := filepath.Join(dir, file.Name())
		return strings.HasSuffix(path, recordSuffix) && path != st.record.path && path != st.formerRecord
	})
}
