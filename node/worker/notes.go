package worker

import (
	"errors"
	"log/slog"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/wire"
)

// notes stores unsent reports and the requests of tasks to run later, so that they survive a restart of the node.
type notes struct {
	store Store
	log   *slog.Logger
}

// A key in the store is one of these prefixes followed by the lease token.
const (
	reportPrefix = "report/"
	deferPrefix  = "defer/"
)

func noteKey(prefix string, t task.Token) string { return prefix + strconv.FormatUint(uint64(t), 16) }

// keep stores reports that must be retried, unless the runner already has them on disk. Most reports are acknowledged at once and are never
// stored.
func (n *notes) keep(group []*delivery) {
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
		n.log.Error("cannot store unsent reports", "count", len(records), "error", err)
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
	if len(keys) == 0 {
		return
	}
	if err := n.store.Delete(keys); err != nil {
		n.log.Error("cannot remove acknowledged reports from the disk", "count", len(done), "error", err)
	}
}

// keepDeferral records on disk that a task asked to run later. The runner stores only how the process exited.
func (n *notes) keepDeferral(t task.Token, wait task.Millis) error {
	return n.store.Put(map[string][]byte{noteKey(deferPrefix, t): []byte(strconv.FormatInt(int64(wait), 10))})
}

// load restores the stored reports and requests to run later after a restart of the node. It removes obsolete and unreadable records.
func (r *reporter) load() error {
	records, err := r.notes.store.All()
	if err != nil {
		return err
	}
	var waste []string
	for key, value := range records {
		if err := r.loadRecord(key, value); err != nil {
			r.cfg.Log.Info("removing an unusable record from the store of reports", "key", key, "error", err)
			waste = append(waste, key)
		}
	}
	if len(waste) == 0 {
		return nil
	}
	return r.notes.store.Delete(waste)
}

func (r *reporter) loadRecord(key string, value []byte) error {
	if strings.HasPrefix(key, reportPrefix) {
		d := &delivery{stored: true, retry: slowBackoff()}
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
	if !r.leases.setDeferred(task.Token(token), task.Millis(wait)) {
		return errors.New("the attempt of this record no longer exists")
	}
	return nil
}
