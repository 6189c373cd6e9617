package worker

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/wire"
)

// notes stores deferrals and unsent reports on disk, so that they survive a restart of the node. The runner does not store them.
type notes struct {
	store Store // nil = nothing is kept
	log   *slog.Logger
}

// Keys in the store: the kind, then the token.
const (
	reportPrefix = "report/"
	deferPrefix  = "defer/"
)

func noteKey(prefix string, t task.Token) string { return prefix + strconv.FormatUint(uint64(t), 16) }

// keep stores, in one transaction, the delayed reports that have no exit record. Most reports are acknowledged at once and are never
// stored.
func (n *notes) keep(group []*delivery) {
	if n.store == nil {
		return
	}
	records := map[string][]byte{}
	var put []*delivery
	for _, d := range group {
		if !d.recorded && !d.stored {
			records[noteKey(reportPrefix, d.report.Token)] = wire.Append(nil, &d.report)
			put = append(put, d)
		}
	}
	if len(records) == 0 {
		return
	}
	if err := n.store.Put(records); err != nil {
		n.log.Error("reports not stored", "count", len(records), "error", err)
		return // storing is retried before the next send
	}
	for _, d := range put {
		d.stored = true
	}
}

// remove deletes the stored records of some reports in one transaction.
func (n *notes) remove(done []*delivery) {
	var keys []string
	for _, d := range done {
		if d.stored {
			keys = append(keys, noteKey(reportPrefix, d.report.Token), noteKey(deferPrefix, d.report.Token))
		}
	}
	if n.store == nil || len(keys) == 0 {
		return
	}
	if err := n.store.Delete(keys); err != nil {
		n.log.Error("acknowledged reports not removed", "count", len(done), "error", err)
	}
}

// keepDeferral stores that a task asked to run later: its exit record does not say so.
func (n *notes) keepDeferral(t task.Token, wait task.Millis) error {
	if n.store == nil {
		return nil
	}
	return n.store.Put(map[string][]byte{noteKey(deferPrefix, t): []byte(strconv.FormatInt(int64(wait), 10))})
}

// load reads the records from before the restart: reports go into the outbox, deferrals to the attempts that the runner still knows. It
// removes obsolete and unreadable records.
func (r *reporter) load(held []runner.Held) error {
	if r.notes.store == nil {
		return nil
	}
	records, err := r.notes.store.All()
	if err != nil {
		return err
	}
	known := map[task.Token]bool{}
	for _, h := range held {
		known[h.Assignment.Token] = true
	}
	var waste []string
	for key, value := range records {
		if err := r.loadRecord(key, value, known); err != nil {
			r.cfg.Log.Info("stored record removed", "key", key, "error", err)
			waste = append(waste, key)
		}
	}
	if len(waste) == 0 {
		return nil
	}
	return r.notes.store.Delete(waste)
}

func (r *reporter) loadRecord(key string, value []byte, known map[task.Token]bool) error {
	if strings.HasPrefix(key, reportPrefix) {
		d := &delivery{stored: true, retry: reportBackoff()}
		err := wire.Read(value, &d.report)
		if err == nil {
			r.outbox.insert(d)
		}
		return err
	}
	name, isDeferral := strings.CutPrefix(key, deferPrefix)
	if !isDeferral {
		return errors.New("unknown kind of record")
	}
	token, err := strconv.ParseUint(name, 16, 64)
	if err != nil {
		return err
	}
	wait, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil {
		return err
	}
	if !known[task.Token(token)] {
		return errors.New("the attempt is gone")
	}
	r.leases.setDeferred(task.Token(token), task.Millis(wait))
	return nil
}
