package transfer

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"lanjobs/node/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// atOnce is how many large transfers a machine sends at a time, and how many it receives.
	atOnce = 2
	// large is the size from which a transfer waits for its turn. Smaller ones do not wait behind films.
	large = 4 << 20
	// A transfer is slow if it has sent less than slowRate bytes a second after slowAfter.
	slowRate  = 5 << 20
	slowAfter = 5 * time.Second
	// stallAfter is how long a transfer may go without a byte.
	stallAfter = time.Minute
)

// order is the body of a request for files. The answer is their bytes, one file after the other. The sum of an original follows its bytes.
type order struct {
	Pieces   []piece
	Original *transport.OriginalRequest // instead of a stored file; then there is one piece
	Version  transport.OriginalReply    // that the original must have from the first byte to the last
	Now      bool                       // a person waits for it, so it does not wait for its turn
}

// piece is the rest of a file.
type piece struct {
	Sum        task.Sum
	From, Size int64
}

func (o *order) size() (n int64) {
	for _, p := range o.Pieces {
		n += p.Size - p.From
	}
	return n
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

	mu      sync.Mutex
	sending map[*outgoing]bool // the large transfers
	paidTo  time.Duration      // when the bytes sent so far are due at Config.Rate
}

// outgoing is a transfer. sender.mu guards sent.
type outgoing struct {
	first task.Sum
	began time.Duration
	sent  int64
}

// ServeHTTP answers an order.
func (s *sender) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var o order
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<20)).Decode(&o); err != nil || len(o.Pieces) == 0 {
		transport.WriteProblem(w, task.NewProblem(task.ErrInvalid, "this is not a request for files", ""))
		return
	}
	ctx, alive, cancel := s.untilStalled(r.Context(), &o)
	defer cancel()
	out := &outgoing{first: o.Pieces[0].Sum, began: s.Clock.Awake()}
	if o.size() >= large && !o.Now {
		if !s.enter(out) {
			transport.WriteProblem(w, errBusy)
			return
		}
		context.AfterFunc(ctx, func() { s.leave(out) }) // also if reading the file hangs
	}
	defer transport.StopWriting(ctx, w)()
	err := s.send(ctx, &o, writerFunc(func(b []byte) (int, error) {
		if wait := s.count(out, len(b)); wait > 0 {
			s.pause(ctx, wait)
		}
		alive()
		return w.Write(b)
	}))
	if err != nil {
		s.Log.Debug("files not sent", "node", transport.PeerFrom(ctx), "error", err)
		panic(http.ErrAbortHandler)
	}
}

// enter admits a large transfer. The same file goes to one machine at a time, unless that one is slow. The others ask again, and then find
// two machines that have it: so nine machines are served in four rounds.
func (s *sender) enter(out *outgoing) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for other := range s.sending {
		took := out.began - other.began
		if slow := took >= slowAfter && float64(other.sent) < slowRate*took.Seconds(); len(s.sending) >= atOnce || other.first == out.first && !slow {
			return false
		}
	}
	s.sending[out] = true
	return true
}

func (s *sender) leave(out *outgoing) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sending, out)
}

// count notes bytes that are about to be sent, and returns how long they must wait for Config.Rate.
func (s *sender) count(out *outgoing, n int) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	out.sent += int64(n)
	if s.Rate == 0 {
		return 0
	}
	now := s.Clock.Awake()
	wait := max(s.paidTo-now, 0)
	s.paidTo = now + wait + time.Duration(n)*time.Second/time.Duration(s.Rate)
	return wait
}

// send writes the answer to an order.
func (s *sender) send(ctx context.Context, o *order, w io.Writer) error {
	if o.Original != nil {
		return s.sendOriginal(ctx, o, w)
	}
	for _, p := range o.Pieces {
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

func (s *sender) sendOriginal(ctx context.Context, o *order, w io.Writer) error {
	file, _, err := s.offers.open(o.Original)
	if err != nil {
		return err
	}
	defer file.Close()
	hash, p := sha256.New(), o.Pieces[0]
	if err := filestore.CopyN(ctx, hash, file, p.From); err != nil {
		return err
	}
	if err := filestore.CopyN(ctx, io.MultiWriter(w, hash), file, p.Size-p.From); err != nil {
		return err
	}
	if now, err := versionOf(file); err != nil || now != o.Version {
		return errChanged
	}
	_, err = io.WriteString(w, string(filestore.SumOf(hash)))
	return err
}

var errStalled = errors.New("no byte arrived for a minute")

// untilStalled returns a context that ends if alive is not called for stallAfter. The first byte of an original may take longer, since the
// sender reads the bytes before it for the sum.
func (c *cluster) untilStalled(parent context.Context, o *order) (ctx context.Context, alive, cancel func()) {
	first := stallAfter
	if o.Original != nil {
		first += time.Duration(o.Pieces[0].From/slowRate) * time.Second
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
