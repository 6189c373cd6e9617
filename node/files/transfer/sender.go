package transfer

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"sync"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// maxLargeTransfers is how many large transfers a machine sends at a time, and how many it receives.
	maxLargeTransfers = 2
	// largeTransfer is the size from which a transfer must wait for a free transfer slot. Smaller transfers start immediately.
	largeTransfer = 4 << 20
	// A transfer counts as slow if it has run for at least slowAfter and averaged fewer than slowRate bytes per second.
	slowRate  = 5 << 20
	slowAfter = 5 * time.Second
	// stallAfter is how long a transfer may make no progress before it is aborted.
	stallAfter = time.Minute
)

// fileRequest is the body of a download request. The response contains the files' bytes, one file after the other. A file that is read
// from the submitter's folder is followed by its checksum.
type fileRequest struct {
	Pieces   []piece
	Original *transport.OriginalRequest // if set, read one input file from the submitter's folder instead of the file store
	Version  transport.OriginalVersion  // the expected size and modification time of the submitter's file
	Now      bool                       // skip the queue of large transfers, because a user is waiting
}

// piece is the part of a file from an offset to its end.
type piece struct {
	Sum        task.Sum
	From, Size int64
}

func (q *fileRequest) size() (n int64) {
	for _, p := range q.Pieces {
		n += p.Size - p.From
	}
	return n
}

func (q *fileRequest) responseSize() int64 {
	if q.Original != nil {
		return q.size() + int64(hex.EncodedLen(sha256.Size))
	}
	return q.size()
}

var (
	errBusy    = task.NewProblem(task.ErrConflict, "the machine is sending other files", "")
	errChanged = errors.New("changed")
)

// sender serves files to other machines.
type sender struct {
	*cluster
	store  *filestore.Store
	offers *offers
	sent   traffic

	mu       sync.Mutex
	sending  map[*outgoing]bool // the large transfers in progress
	nextSend time.Duration      // the earliest time at which the rate limit allows more bytes to be sent
}

// outgoing is the progress of one transfer to another machine. The sender's mutex guards it.
type outgoing struct {
	first task.Sum
	began time.Duration
	sent  int64
}

// ServeHTTP sends the requested files to another machine.
func (s *sender) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var q fileRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<20)).Decode(&q); err != nil || len(q.Pieces) == 0 {
		transport.WriteProblem(w, r, task.NewProblem(task.ErrInvalid, "the download request is malformed or names no files", ""))
		return
	}
	ctx, alive, cancel := s.untilStalled(r.Context(), &q)
	defer cancel()
	out := &outgoing{first: q.Pieces[0].Sum, began: s.Clock.Awake()}
	if q.size() >= s.largeFrom && !q.Now {
		if !s.enter(out) {
			transport.WriteProblem(w, r, errBusy)
			return
		}
		context.AfterFunc(ctx, func() { s.leave(out) }) // free the transfer slot even if reading the file hangs
	}
	// With a length, the receiver sees the end of the response with its last byte, and can keep the connection.
	w.Header().Set("Content-Length", strconv.FormatInt(q.responseSize(), 10))
	defer s.sent.begin()()
	defer transport.StopWriting(ctx, w)()
	err := s.send(ctx, &q, writerFunc(func(b []byte) (int, error) {
		if wait := s.count(out, len(b)); wait > 0 {
			s.pause(ctx, wait)
		}
		alive()
		s.sent.add(len(b))
		return w.Write(b)
	}))
	if err != nil {
		s.Log.Debug("cannot send files", "node", transport.PeerFrom(ctx), "error", err)
		panic(http.ErrAbortHandler)
	}
}

// enter reports whether a large transfer may start, and if so registers it. A file is sent to one machine at a time, unless that transfer is
// slow. Refused machines retry and can then also download from the first receiver, so the number of sources doubles in each round.
func (s *sender) enter(out *outgoing) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.admits(out.first, out.began) {
		return false
	}
	s.sending[out] = true
	return true
}

// isBusy reports whether enter would now refuse a file.
func (s *sender) isBusy(sum task.Sum) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.admits(sum, s.Clock.Awake())
}

// admits reports whether a large transfer of a file may start. The caller holds s.mu.
func (s *sender) admits(sum task.Sum, now time.Duration) bool {
	for other := range s.sending {
		took := now - other.began
		isSlow := took >= slowAfter && float64(other.sent) < slowRate*took.Seconds()
		if other.first == sum && !isSlow {
			return false
		}
	}
	return len(s.sending) < maxLargeTransfers
}

func (s *sender) leave(out *outgoing) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sending, out)
}

// count records bytes that are about to be sent, and returns how long to wait to stay within the rate limit.
func (s *sender) count(out *outgoing, n int) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	out.sent += int64(n)
	if s.Rate == 0 {
		return 0
	}
	now := s.Clock.Awake()
	wait := max(s.nextSend-now, 0)
	s.nextSend = now + wait + time.Duration(n)*time.Second/time.Duration(s.Rate)
	return wait
}

// send writes the contents of the requested files to w.
func (s *sender) send(ctx context.Context, q *fileRequest, w io.Writer) error {
	if q.Original != nil {
		return s.sendOriginal(ctx, q, w)
	}
	if len(q.Pieces) > 1 { // otherwise each small file would be a write of its own
		buffered := bufio.NewWriterSize(w, 64<<10)
		return cmp.Or(s.sendStored(ctx, q.Pieces, buffered), buffered.Flush())
	}
	return s.sendStored(ctx, q.Pieces, w)
}

func (s *sender) sendStored(ctx context.Context, pieces []piece, w io.Writer) error {
	for _, p := range pieces {
		file, err := s.store.Open(p.Sum)
		if err != nil {
			return err
		}
		err = filestore.CopyN(ctx, w, io.NewSectionReader(file, p.From, p.Size), p.Size-p.From)
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}

func (s *sender) sendOriginal(ctx context.Context, q *fileRequest, w io.Writer) error {
	file, _, err := s.offers.open(q.Original)
	if err != nil {
		return err
	}
	defer file.Close()
	hash, p := sha256.New(), q.Pieces[0]
	if err := filestore.CopyN(ctx, hash, file, p.From); err != nil {
		return err
	}
	if err := filestore.CopyN(ctx, io.MultiWriter(w, hash), file, p.Size-p.From); err != nil {
		return err
	}
	if !hasVersion(file, q.Version) {
		return errChanged
	}
	_, err = io.WriteString(w, string(filestore.SumOf(hash)))
	return err
}

var errStalled = errors.New("the file transfer made no progress for a minute")

// untilStalled returns a context that is cancelled when a transfer makes no progress for a minute. The caller reports progress by
// calling alive. A resumed transfer from the submitter's folder gets extra time, because the sender must first hash the bytes
// that it skips.
func (c *cluster) untilStalled(parent context.Context, q *fileRequest) (ctx context.Context, alive, cancel func()) {
	first := stallAfter
	if q.Original != nil {
		first += time.Duration(q.Pieces[0].From/slowRate) * time.Second
	}
	ctx, end := context.WithCancelCause(parent)
	timer := c.Clock.NewTimer(first)
	go func() {
		defer timer.Stop()
		select {
		case <-timer.C():
			end(errStalled)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { timer.Reset(stallAfter) }, func() { end(nil) }
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }
