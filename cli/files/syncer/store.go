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

// store is the on-disk state of one `run --sync` command: its manifest, the cached output of each row, and their lock files.
type store struct {
	cfg            *Config
	manifest       *manifest // nil until read is called
	packs          *packs
	formerManifest string // the path of the manifest of Config.FormerManifestKey, or ""
	unlocks        []func()
}

func newStore(cfg *Config) *store {
	st := &store{cfg: cfg, packs: newPacks(manifestBase(cfg.Dir, cfg.ManifestKey) + manifestSuffix)}
	if cfg.FormerManifestKey != "" && cfg.FormerManifestKey != cfg.ManifestKey {
		st.formerManifest = manifestBase(cfg.Dir, cfg.FormerManifestKey) + manifestSuffix
	}
	return st
}

// ManifestDir is the folder beside the results that holds one manifest for each invocation.
const ManifestDir = ".lanjobs-sync"

const manifestSuffix = ".record"

// manifestBase returns the path, without a suffix, of the manifest and the lock file for a Config.ManifestKey in the result folder dir.
func manifestBase(dir, key string) string { return filepath.Join(dir, ManifestDir, Digest(key)) }

// HasManifest reports whether the result folder dir has a manifest for a Config.ManifestKey, so that this invocation has run there before.
func HasManifest(dir, key string) bool {
	_, err := os.Stat(manifestBase(dir, key) + manifestSuffix)
	return err == nil
}

// lockAll locks the manifests of Config.ManifestKey and Config.FormerManifestKey. It waits while another run holds either lock.
func (st *store) lockAll(ctx context.Context) error {
	keys := []string{st.cfg.ManifestKey}
	if st.formerManifest != "" {
		keys = append(keys, st.cfg.FormerManifestKey)
	}
	slices.Sort(keys) // or two runs could each wait for the other's lock
	for _, key := range keys {
		if err := st.lock(ctx, manifestBase(st.cfg.Dir, key)+".lock"); err != nil {
			return fmt.Errorf("cannot keep the record of --sync in %s: %w", st.cfg.Dir, err)
		}
	}
	return nil
}

// lock takes the lock file at path, and polls until the lock is free or ctx ends. It takes no lock in a dry run, or on a disk without locks.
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

// read loads the manifest, and prints a note if the file is damaged.
func (st *store) read() (err error) {
	st.manifest, err = readManifest(manifestBase(st.cfg.Dir, st.cfg.ManifestKey) + manifestSuffix)
	if err != nil {
		return err
	}
	fate := "Results that it no longer lists count as done only if this machine has their receipts, or with --skip-existing."
	if st.cfg.HasRows {
		st.manifest.version = rowsVersion
		fate = "Output that it no longer lists is made again."
	}
	if st.manifest.damaged > 0 {
		st.cfg.Say("lanjobs: note: %s is damaged. %s", st.manifest.path, fate)
	}
	return nil
}

// save fsyncs the cached output, and then saves the manifest that refers to it. It does nothing in a dry run.
func (st *store) save() error {
	if st.cfg.DryRun {
		return nil
	}
	if err := st.packs.sync(); err != nil {
		return blameMount(st.cfg, fmt.Errorf("cannot write the record of --sync: %w", err))
	}
	return blameMount(st.cfg, st.manifest.save())
}

// close closes the pack files and releases the locks. It does not save the manifest.
func (st *store) close() {
	st.packs.closeReaders()
	_ = st.packs.closeWriter() // the manifest refers to no output that was not synced
	for _, unlock := range st.unlocks {
		unlock()
	}
	st.unlocks = nil
}

// otherManifests reads the manifests of the other invocations that write into the folder, and skips unreadable ones.
func (st *store) otherManifests() (others []*manifest) {
	dir := filepath.Dir(st.manifest.path)
	list, _ := os.ReadDir(dir) // without a manifest, a file counts as the user's, which is safe
	for _, file := range list {
		path := filepath.Join(dir, file.Name())
		if path == st.manifest.path || !strings.HasSuffix(path, manifestSuffix) {
			continue
		}
		if other, err := readManifest(path); err == nil {
			others = append(others, other)
		}
	}
	return others
}

// mayHaveOtherManifests reports whether the folder has a manifest besides this invocation's current and former one, or cannot be listed.
func (st *store) mayHaveOtherManifests() bool {
	dir := filepath.Dir(st.manifest.path)
	list, err := os.ReadDir(dir)
	return err != nil || slices.ContainsFunc(list, func(file os.DirEntry) bool {
		path := filepath.Join(dir, file.Name())
		return strings.HasSuffix(path, manifestSuffix) && path != st.manifest.path && path != st.formerManifest
	})
}
