package attach

import (
	"io"

	"lanjobs/cli/jobwork/follow"
)

// watchWrites passes a failed write of the output to failed, and lets the reading go on. A closed standard output must not hide what the
// program has written to standard error.
func watchWrites(logs *follow.Logs, failed func(error)) {
	for _, sink := range logs.Sinks {
		sink.Out = &watchedWriter{out: follow.DataWriter{Out: sink.Out}, failed: failed}
	}
}

// watchedWriter discards all that follows a failed write, so that the output has no hole.
type watchedWriter struct {
	out    io.Writer
	failed func(error)
	broken bool
}

// Write implements io.Writer.
func (w *watchedWriter) Write(b []byte) (int, error) {
	if w.broken {
		return len(b), nil
	}
	if _, err := w.out.Write(b); err != nil {
		w.broken = true
		w.failed(err)
	}
	return len(b), nil
}
