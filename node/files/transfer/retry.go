package transfer

import (
	"context"
	"errors"
	"slices"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/async"
)

const (
	// retryFor is how long a download is retried while no data arrives. It is long enough for the sender to restart.
	retryFor = 5 * time.Second
	// RetrySilentFor takes its place while the sender does not answer, and gossip says that it runs. A new firewall on Linux may drop what
	// arrives on an open connection, until its machine next sends on it. No detour works until then: up to 10 s on a relay's control
	// connection, and 3 s more until TCP repeats its packets.
	RetrySilentFor = 20 * time.Second
	// maxWrongSums is the number of checksum mismatches after which a download fails.
	maxWrongSums = 3
)

// errMore tells the retry loop to continue with the remaining files without a pause.
var errMore = errors.New("the download is not finished: more files remain")

// silentError is a failure that may end as soon as one of its machines answers.
type silentError struct {
	error
	machines []task.NodeID
}

func (e *silentError) Unwrap() error { return e.error }

// withSilent adds to an error which machines have not answered.
func withSilent(err error, machines ...task.NodeID) error { return &silentError{err, machines} }

// round describes one try of a download.
type round struct {
	followsWrongSum bool
	// isExtra is set when retryFor has passed, and the download only waits for a silent machine. That machine may be overloaded, and
	// further searches of the whole cluster would add to the load.
	isExtra bool
}

// retry repeats a download until it succeeds, as long as data keeps arriving or a sender reports that it is busy.
func (f *fetcher) retry(ctx context.Context, m *meter, try func(round) error) error {
	wait := async.Backoff{First: 20 * time.Millisecond, Limit: 250 * time.Millisecond}
	isCrowded := !f.isSmall() // all machines may be waiting for the same sender
	if isCrowded {
		wait.Limit = time.Second
	}
	lastProgress := f.Clock.Awake()
	wrongSums := 0
	var next round
	for {
		before := m.moved.Load()
		err := try(next)
		if m.moved.Load() > before || errors.Is(err, task.ErrConflict) {
			lastProgress = f.Clock.Awake()
		}
		stalledFor := f.Clock.Awake() - lastProgress
		next = round{followsWrongSum: errors.Is(err, filestore.ErrWrongSum), isExtra: stalledFor >= retryFor}
		if next.followsWrongSum {
			wrongSums++
		}
		if err == errMore {
			continue
		}
		pause := wait.Next()
		if isCrowded {
			pause = async.Jitter(f.Clock, pause)
		}
		isFinal := err == nil || isLocalDiskError(err) || errors.Is(err, errChanged) || wrongSums == maxWrongSums
		if isFinal || stalledFor >= f.patienceAfter(err) || !f.pause(ctx, pause) {
			return err
		}
	}
}

// patienceAfter returns how long a download that fails with an error is retried while no data arrives.
func (f *fetcher) patienceAfter(err error) time.Duration {
	silent, isSilent := errors.AsType[*silentError](err)
	if !isSilent {
		return retryFor
	}
	running := setOf(f.Answering())
	anyRuns := slices.ContainsFunc(silent.machines, func(id task.NodeID) bool { return running[id] })
	if anyRuns {
		return RetrySilentFor
	}
	return retryFor
}
