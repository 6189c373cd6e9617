package raftnet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Logger sends hashicorp/raft's log to slog. Info lines become debug lines. So do lines about silent machines, because sleeping
// machines are normal and `status` shows them.
func Logger(l *slog.Logger) hclog.Logger {
	logger := hclog.NewInterceptLogger(&hclog.LoggerOptions{Level: hclog.Off, Output: io.Discard})
	logger.RegisterSink(logSink{l})
	return logger
}

type logSink struct{ log *slog.Logger }

// unreachablePrefixes lists the prefixes of the Raft log messages that silent machines cause.
var unreachablePrefixes = []string{
	"failed to heartbeat to", "failed to appendEntries to", "failed to make requestVote RPC", "failed to contact",
	"failed to pipeline appendEntries", "failed to start pipeline", "failed to decode incoming command",
	"failed to flush response", "failed to send snapshot to", "failed to install snapshot", "failed to accept connection",
	"Election timeout reached", "rejecting vote request", "rejecting pre-vote request", "appendEntries rejected",
	"failed to get previous log", "previous log term mis-match", "not part of stable configuration", "no known peers",
}

// isNeedlessSnapshot reports whether an argument of a log line says that no entry has been applied yet. Raft logs that as a failed snapshot.
func isNeedlessSnapshot(arg any) bool {
	err, _ := arg.(error)
	return errors.Is(err, raft.ErrNothingNewToSnapshot)
}

// Accept implements hclog.SinkAdapter.
func (r logSink) Accept(_ string, l hclog.Level, msg string, args ...any) {
	level := slog.LevelDebug
	switch {
	case slices.ContainsFunc(unreachablePrefixes, func(prefix string) bool { return strings.HasPrefix(msg, prefix) }):
	case slices.ContainsFunc(args, isNeedlessSnapshot):
	case l == hclog.Error:
		level = slog.LevelError
	case l == hclog.Warn:
		level = slog.LevelWarn
	}
	if !r.log.Enabled(context.Background(), level) {
		return // skip the cost of formatting the arguments
	}
	for i, a := range args {
		if f, ok := a.(hclog.Format); ok && len(f) > 0 {
			args[i] = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
	}
	r.log.Log(context.Background(), level, "raft: "+msg, args...)
}
