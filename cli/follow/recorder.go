package follow

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
)

// streams are the output streams of an attempt, in the order in which they are printed.
var streams = [2]string{"stdout", "stderr"}

// recording is the output of one attempt in the spool.
type recording struct {
	attempt Attempt
	tracks  [len(streams)]track // only the reader may touch them until idle is closed
	printed bool                // only the printer uses it

	// recorder.mu guards the rest.
	idle      chan struct{} // closed when the latest read has ended; nil before the first
	stop      func()        // ends the current read
	ended     bool          // the attempt has ended, so its log does not grow
	discarded bool
}

// track is one stream of a recording.
type track struct {
	data      spooled
	from      int64 // the offset at which reading continues
	execution task.ExecutionID
	dropped   int64         // the bytes that the machine had dropped before they were read
	done      bool          // the end of a complete log was read
	err       error         // why it is not done
	heard     time.Duration // when reading last got on, by Clock.Awake; 0 before the first read
}

// whole reports whether the recording has all that the attempt has printed.
func (r *recording) whole() bool {
	return !slices.ContainsFunc(r.tracks[:], func(t track) bool { return !t.done || t.dropped > 0 })
}

// recorder reads the output of attempts into a spool while they run. A machine that is lost later then takes nothing with it.
type recorder struct {
	logs  *Logs
	fail  func(error) // is called if the spool cannot be written
	spool spool
	pool  pool

	mu     sync.Mutex
	stages map[string][]shardRecordings // by stage and shard number
}

type shardRecordings struct {
	all      []*recording
	grants   int32 // the number of the newest attempt that is known
	finished bool  // the shard's turn is over
}

// shard returns the recordings of a shard. The caller holds mu.
func (r *recorder) shard(k ShardKey) *shardRecordings {
	if missing := k.Shard + 1 - len(r.stages[k.Stage]); missing > 0 {
		r.stages[k.Stage] = append(r.stages[k.Stage], make([]shardRecordings, missing)...)
	}
	return &r.stages[k.Stage][k.Shard]
}

// granted begins to record a new attempt. number is 0 if the event does not have it. Unless keepOlder is set, the output of earlier attempts
// is discarded.
func (r *recorder) granted(ctx context.Context, k ShardKey, number int, keepOlder bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.shard(k)
	s.grants = cmp.Or(int32(number), s.grants+1)
	if s.finished {
		return
	}
	if !keepOlder {
		r.discard(s, func(old *recording) bool { return old.attempt.Number < int(s.grants) })
	}
	if rec := s.attempt(k, int(s.grants)); rec.idle == nil {
		r.start(ctx, rec)
	}
}

// released records that the newest attempt of a shard has ended.
func (r *recorder) released(k ShardKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.shard(k)
	for _, rec := range s.all {
		rec.ended = rec.ended || rec.attempt.Number <= int(s.grants)
	}
}

// unstarted records that the only grant of a shard was taken back, so that the next one is its first attempt. The recording of that attempt
// stays, because the event may be old, and the attempt over.
func (r *recorder) unstarted(k ShardKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.shard(k).grants = 0
}

func (s *shardRecordings) attempt(k ShardKey, number int) *recording {
	i := slices.IndexFunc(s.all, func(rec *recording) bool { return rec.attempt.Number == number })
	if i < 0 {
		i, s.all = len(s.all), append(s.all, &recording{attempt: Attempt{Job: k.Job, Stage: k.Stage, Shard: k.Shard, Number: number}})
	}
	return s.all[i]
}

// need returns the recording of an attempt that has ended, and a channel that is closed when it may be used. If a part is missing, it is
// requested once more.
func (r *recorder) need(ctx context.Context, a Attempt) (*recording, <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rec := r.shard(a.key()).attempt(a.key(), a.Number)
	if rec.ended = true; rec.stop == nil && !rec.whole() {
		r.start(ctx, rec)
	}
	return rec, rec.idle
}

// finish discards the recordings of a shard whose turn is over.
func (r *recorder) finish(k ShardKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.shard(k)
	r.discard(s, func(*recording) bool { return true })
	s.all, s.finished = nil, true
}

func (r *recorder) finished(k ShardKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.shard(k).finished
}

// discard removes some recordings of a shard. The caller holds mu.
func (r *recorder) discard(s *shardRecordings, which func(*recording) bool) {
	s.all = slices.DeleteFunc(s.all, func(rec *recording) bool {
		if rec.discarded = which(rec); rec.discarded && rec.stop != nil {
			rec.stop() // the reader frees the space
		} else if rec.discarded {
			r.free(rec)
		}
		return rec.discarded
	})
}

func (r *recorder) free(rec *recording) {
	for _, t := range rec.tracks {
		r.spool.free(t.data)
	}
}

// start reads what a recording lacks, in the background. The caller holds mu.
func (r *recorder) start(ctx context.Context, rec *recording) {
	ctx, rec.stop = context.WithCancel(ctx)
	rec.idle = make(chan struct{})
	r.pool.add(func() {
		var both sync.WaitGroup
		for i, stream := range streams {
			if t := &rec.tracks[i]; !t.done && ctx.Err() == nil {
				both.Go(func() { t.err = r.read(ctx, rec, stream, t) })
			}
		}
		both.Wait()
		r.mu.Lock()
		defer r.mu.Unlock()
		rec.stop()
		if rec.stop = nil; rec.discarded {
			r.free(rec)
		}
		close(rec.idle)
	})
}

// read records one stream until its end. It gives up only after the attempt has ended, when nothing has arrived for dataGrace.
func (r *recorder) read(ctx context.Context, rec *recording, stream string, t *track) error {
	clock, log := r.logs.API.Clock, &logReader{Logs: r.logs, attempt: rec.attempt, stream: stream, from: t.from}
	t.heard = cmp.Or(t.heard, clock.Awake())
	for {
		r.mu.Lock()
		ended := rec.ended // check before reading, so that a log that appears at the last moment is not missed
		r.mu.Unlock()
		p, err := log.next(ctx)
		if err == nil {
			if err = r.store(t, p); CannotWrite(err) {
				r.fail(err)
			}
			log.from = t.from
		}
		if len(p.data) > 0 || err == nil && !ended && p.copyNotice == "" {
			t.heard = clock.Awake()
		}
		mayReturn := err == nil || r.logs.API.Retryable(err) || errors.Is(err, errCut) && p.copyNotice != ""
		switch {
		case t.done:
			return nil
		case ctx.Err() != nil:
			log.release(ctx)
			return context.Cause(ctx)
		case err == nil && len(p.data) > 0:
			continue
		case ended && (!mayReturn || clock.Awake()-t.heard >= dataGrace):
			return cmp.Or(err, error(errNoEnd))
		}
		bell.Sleep(ctx, clock, logPause)
	}
}

// store adds a piece to a track. It returns errCut after the last piece of a log that is not complete.
func (r *recorder) store(t *track, p piece) error {
	data, dropped := cutDroppedNotes(p.data, p.span)
	if err := r.spool.add(&t.data, data); err != nil {
		return err
	}
	t.from, t.execution, t.dropped, t.done = max(t.from, p.next), p.execution, t.dropped+dropped, p.done && !p.cut
	if p.done && p.cut {
		return errCut
	}
	return nil
}
