package worker

import (
	"log/slog"
	"strconv"

	"lanjobs/task"
	"lanjobs/task/format/wire"
)

// reportStore persists unsent reports of ended attempts and `lanjobs task defer` requests in the Store, so that they survive a restart.
type reportStore struct {
	store Store
	log   *slog.Logger
}

// reportPrefix is the prefix of the keys of reports in the worker's Store. The rest of a key is the attempt's fence.
const reportPrefix = "report/"

// reportKey returns the Store key of the report of the attempt with fence t.
func reportKey(t task.Fence) string { return reportPrefix + strconv.FormatUint(uint64(t), 16) }

// save writes reports that need a retry to disk, in one transaction. It skips those that are stored already or have an exit record in the
// runner, and only logs an error. Most reports are acknowledged at once and are never written.
func (n *reportStore) save(group []*pendingReport) {
	records := map[string][]byte{}
	for _, d := range group {
		if !d.hasExitRecord && !d.stored {
			records[reportKey(d.report.Fence)] = wire.Append(nil, &d.report)
		}
	}
	if len(records) == 0 {
		return
	}
	if err := n.store.Put(records); err != nil {
		n.log.Error("cannot store unsent reports", "count", len(records), "error", err)
		return // the reports stay in memory, and the next call tries again
	}
	for _, d := range group {
		d.stored = d.stored || !d.hasExitRecord
	}
}

// remove deletes the stored records of some reports in one transaction.
func (n *reportStore) remove(done []*pendingReport) {
	var keys []string
	for _, d := range done {
		if d.stored {
			keys = append(keys, reportKey(d.report.Fence))
		}
	}
	if len(keys) == 0 {
		return
	}
	if err := n.store.Delete(keys); err != nil {
		n.log.Error("cannot remove acknowledged reports from the disk", "count", len(done), "error", err)
	}
}

// saveDeferral records on disk that a task asked to run later. The runner stores only how the process exited.
func (n *reportStore) saveDeferral(a *task.Assignment, wait task.Millis) error {
	r := endReport(a, task.Outcome{End: task.EndDeferred, Wait: wait})
	return n.store.Put(map[string][]byte{reportKey(a.Fence): wire.Append(nil, &r)})
}

// load restores the state from before a restart: it puts stored reports into the outbox, and applies stored `lanjobs task defer` requests to
// their attempts. It deletes obsolete and unreadable records.
func (r *reporter) load() error {
	records, err := r.disk.store.All()
	if err != nil {
		return err
	}
	var obsolete []string
	for key, value := range records {
		if key == yieldKey {
			continue
		}
		d := &pendingReport{stored: true, retry: slowBackoff()}
		switch err := wire.Read(value, &d.report); {
		case err != nil || key != reportKey(d.report.Fence):
			r.cfg.Log.Info("removing an unreadable record from the store of reports", "key", key, "error", err)
			obsolete = append(obsolete, key)
		case d.report.Outcome.End != task.EndDeferred:
			r.outbox.insert(d)
		case !r.leases.setDeferred(d.report.Fence, d.report.Outcome.Wait): // the attempt no longer exists
			obsolete = append(obsolete, key)
		}
	}
	if len(obsolete) == 0 {
		return nil
	}
	return r.disk.store.Delete(obsolete)
}
