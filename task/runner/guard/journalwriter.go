package guard

import (
	"log/slog"
	"sync"

	"lanjobs/task/system/async"
)

// JournalWriter writes a journal in the background and in order, so that a disk that hangs does not keep the guard from stopping tasks in
// time.
type JournalWriter struct {
	journal *Journal
	log     *slog.Logger
	writing sync.Mutex                        // held during a write
	changes async.Queue[func(*Journal) error] // pending writes, at most two for each attempt
}

func NewJournalWriter(j *Journal, log *slog.Logger) *JournalWriter {
	w := &JournalWriter{journal: j, log: log}
	w.changes.Handle = func(changes []func(*Journal) error) {
		for _, change := range changes {
			w.now(change)
		}
	}
	return w
}

// Note queues a change of the journal. A failure is only logged, because the journal is not needed unless the guard dies.
func (w *JournalWriter) Note(write func(*Journal) error) { w.changes.Add(write) }

// now changes the journal at once, maybe before queued changes. It is for the start and the end of an attempt, which wait for it.
func (w *JournalWriter) now(write func(*Journal) error) {
	w.writing.Lock()
	defer w.writing.Unlock()
	if err := write(w.journal); err != nil {
		w.log.Warn("cannot write the journal of a guard", "error", err)
	}
}

// close waits for all queued writes and closes the journal. Note must not be called afterwards.
func (w *JournalWriter) close() error {
	<-w.changes.Idle()
	return w.journal.Close()
}
