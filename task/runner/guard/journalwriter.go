package guard

import (
	"log/slog"
	"sync"

	"lanjobs/task/bell"
)

// JournalWriter writes a journal in the background and in order, so that a disk that hangs does not keep the guard from stopping tasks in
// time.
type JournalWriter struct {
	journal *Journal
	log     *slog.Logger
	writing sync.Mutex         // held during a write
	changes bell.Queue[func()] // pending writes, at most two for each attempt
}

func NewJournalWriter(j *Journal, log *slog.Logger) *JournalWriter {
	w := &JournalWriter{journal: j, log: log}
	w.changes.Handle = func(changes []func()) {
		for _, change := range changes {
			change()
		}
	}
	return w
}

// Note queues a change of the journal. It returns a channel that is closed when the write has succeeded or failed. A failure is only logged,
// because the journal is not needed unless the guard dies.
func (w *JournalWriter) Note(write func(*Journal) error) <-chan struct{} {
	written := make(chan struct{})
	w.changes.Add(func() {
		w.now(write)
		close(written)
	})
	return written
}

// now changes the journal at once, maybe before queued changes. It is for the first line of an attempt, which its start waits for anyway.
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
