package raftnet_test

import (
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"lanjobs/transport/raftnet"
)

func TestNeedlessSnapshotIsNoError(t *testing.T) {
	for cause, isError := range map[error]bool{raft.ErrNothingNewToSnapshot: false, io.ErrShortWrite: true} {
		var log strings.Builder
		logger := raftnet.Logger(slog.New(slog.NewTextHandler(&log, nil)))
		logger.Error("failed to take snapshot", "error", cause)
		if strings.Contains(log.String(), "ERROR") != isError {
			t.Errorf("for %q, the log has %q", cause, log.String())
		}
	}
}
