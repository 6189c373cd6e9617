package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// maxPieces is the maximum number of small files in one download request.
	maxPieces = filestore.MaxGroup
	// maxExtraBundles is how many full bundles a machine downloads beside the one of each attempt. Each keeps all its files open.
	maxExtraBundles = 3
)

// errUnavailable means that no reachable machine has the requested file.
var errUnavailable = errors.New("no reachable machine has the file")

// fileError says which file could not be fetched.
type fileError struct {
	file task.File
	err  error
}

func (e *fileError) Error() string { return task.ShowFile(e.file.Name) + ": " + e.err.Error() }
func (e *fileError) Unwrap() error { return e.err }

// isLocalDiskError reports whether an error comes from the disk of this machine, so that asking another sender would not help.
func isLocalDiskError(err error) bool {
	_, is := errors.AsType[*fs.PathError](err)
	return is || errors.Is(err, task.ErrTooLarge)
}

// fetcher gets files from other machines.
type fetcher struct {
	*cluster
	store  *filestore.Store
	sender *sender
	web    *connections
	slots  chan struct{}       // semaphore that limits concurrent large downloads; further downloads wait
	extra  *semaphore.Weighted // see maxExtraBundles
	memory *memory

	sources  sources
	received traffic  // from other machines
	arriving sync.Map // the size so far of each file that is being written: task.Sum to *atomic.Int64
}

// fetch downloads the files that the store lacks. The caller must have pinned them against deletion. keepers returns the machines that
// probably have a file. If h is not nil, small files may arrive there instead. The error is a *fileError.
func (f *fetcher) fetch(ctx context.Context, files []task.File, keepers func(task.Sum) []task.NodeID, m *meter, h *held) error {
	lacking := func(list []task.File) []task.File {
		seen := map[task.Sum]bool{}
		return only(list, func(file task.File) bool {
			again := seen[file.Sum]
			seen[file.Sum] = true
			return !again && h.content(file.Sum) == nil && !f.store.Has(ctx, file.Sum)
		})
	}
	t := newTrail(keepers)
	err := f.retry(ctx, m, func(this round) error {
		files = lacking(files)
		if len(files) == 0 {
			return nil
		}
		m.remote.Store(true)
		if err := f.prepare(ctx, files, m); err != nil {
			return err
		}
		if this.followsWrongSum {
			f.sources.check(ctx, files, t)
		}
		t.maySearch = !this.isExtra
		from := f.sources.find(ctx, files, t)
		err := withSilent(errUnavailable, from.found.lacksAnswersOf(keepers(files[0].Sum))...)
		if from.othersAreBusy {
			err = errBusy
		}
		for _, id := range from.senders {
			failed := f.fetchFrom(ctx, id, only(files, func(file task.File) bool { return from.found[id][file.Sum] }), m, h)
			t.outcomes[id] = failed
			if failed == nil {
				f.sources.searcher.partners.add(id)
				return errMore
			}
			if isLocalDiskError(failed) || errors.Is(failed, filestore.ErrWrongSum) {
				return failed
			}
			if !errors.Is(err, task.ErrConflict) { // keep a "sender is busy" error, so that the download is retried
				err = failed
			}
		}
		return err
	})
	if err != nil {
		return &fileError{files[0], err}
	}
	return nil
}

// prepare frees disk space for the bytes that remain to be downloaded, and starts the progress meter.
func (f *fetcher) prepare(ctx context.Context, files []task.File, m *meter) error {
	missing := task.TotalSize(files)
	for _, file := range files {
		arrived, _ := f.store.Arrived(file.Sum)
		missing -= arrived
	}
	m.begin(task.Fetching, files, missing)
	return f.store.MakeRoom(ctx, missing)
}

// fetchFrom downloads files from one machine. Bundles of small files overlap, so that one arrives while another waits for the disk.
func (f *fetcher) fetchFrom(ctx context.Context, id task.NodeID, files []task.File, m *meter, h *held) error {
	beside, going := errgroup.WithContext(ctx)
	for some := range bundles(files) {
		if going.Err() != nil {
			return cmp.Or(beside.Wait(), context.Cause(ctx))
		}
		if len(some) == maxPieces && f.extra.TryAcquire(1) {
			beside.Go(func() error {
				defer f.extra.Release(1)
				return f.download(ctx, id, some, m, h)
			})
		} else if err := f.download(ctx, id, some, m, h); err != nil {
			return cmp.Or(beside.Wait(), err)
		}
	}
	return beside.Wait()
}

// bundles groups small files into bundles, and yields each large file as a bundle of its own.
func bundles(files []task.File) iter.Seq[[]task.File] {
	return func(yield func([]task.File) bool) {
		for n := 1; len(files) > 0; files, n = files[n:], 1 {
			for size := files[0].Size; n < min(len(files), maxPieces) && size+files[n].Size < largeTransfer; n++ {
				size += files[n].Size
			}
			if !yield(files[:n]) {
				return
			}
		}
	}
}

// download fetches a bundle of files from one machine in a single request.
func (f *fetcher) download(ctx context.Context, id task.NodeID, files []task.File, m *meter, h *held) error {
	o := &fileRequest{}
	var parts []*filestore.Incoming // nil for a file that arrives in memory
	var claimed []task.File         // the files that have not arrived there yet
	defer func() { f.memory.drop(claimed...) }()
	for _, file := range files {
		var in *filestore.Incoming
		inMemory, err := h.claim(file, len(files))
		if !inMemory && err == nil {
			in, err = f.store.Begin(file.Sum)
		}
		switch {
		case err == filestore.ErrTaken:
		case err != nil:
			return err
		case inMemory:
			claimed = append(claimed, file)
			parts = append(parts, nil)
			o.Pieces = append(o.Pieces, piece{file.Sum, 0, file.Size})
		default:
			defer f.closeFile(in, file.Sum)
			parts, o.Pieces = append(parts, in), append(o.Pieces, piece{file.Sum, min(in.Size(), file.Size), file.Size})
		}
	}
	if len(parts) == 0 {
		return filestore.ErrTaken
	}
	body, err := f.open(ctx, id, o, m)
	if err != nil {
		return err
	}
	defer body.Close()
	var group filestore.Group
	for i := 0; i < len(parts) && err == nil; i++ {
		if p := o.Pieces[i]; parts[i] == nil {
			if err = h.receive(claimed[0], body); err == nil {
				claimed = claimed[1:]
			}
		} else if err = f.receive(ctx, parts[i], p, body); err == nil {
			err = group.Add(ctx, parts[i])
		}
	}
	return cmp.Or(group.Commit(), err)
}

// fetchOriginal downloads an input file from the machine on which the job was submitted. The file goes to path instead of the store, because
// only one shard needs it. fetchOriginal returns the original's date, for task.File.Modified.
func (f *fetcher) fetchOriginal(ctx context.Context, home task.Home, file task.File, path string, m *meter) (modified int64, err error) {
	o := &fileRequest{Original: &transport.OriginalRequest{Offer: home.Offer, Name: file.Name, UpTo: smallInput}}
	err = f.retry(ctx, m, func(round) error {
		reply, err := f.askHome(ctx, home.Node, o.Original, m)
		if err != nil {
			return err
		}
		now := reply.OriginalVersion
		o.Version = cmp.Or(o.Version, now)
		if now == o.Version && reply.HasContent() {
			m.arrived(file)
			if err := f.store.MakeRoom(ctx, now.Size); err != nil {
				return err
			}
			return writeNew(path, reply.Content)
		}
		file.Size, file.Sum = o.Version.Size, filestore.SumOfText(fmt.Sprint(home, file.Name, o.Version))
		in, err := f.store.Begin(file.Sum)
		if err != nil {
			return err
		}
		defer f.closeFile(in, file.Sum)
		if home.Node != f.Self {
			m.await(file)
		}
		if now != o.Version {
			in.Discard()
			return fmt.Errorf("%w while it was being sent (%s, now %s)", errChanged, task.Bytes(o.Version.Size), task.Bytes(now.Size))
		}
		if err := f.prepare(ctx, []task.File{file}, m); err != nil {
			return err
		}
		o.Pieces = []piece{{file.Sum, min(in.Size(), file.Size), file.Size}}
		body, err := f.open(ctx, home.Node, o, m)
		if err != nil {
			return err
		}
		defer body.Close()
		if err := f.receive(ctx, in, o.Pieces[0], body); err != nil {
			return err
		}
		sum := make([]byte, len(file.Sum))
		if _, err := io.ReadFull(body, sum); err != nil {
			return err
		}
		m.arrived(file)
		defer in.Discard()
		return in.MoveTo(ctx, task.Sum(sum), path)
	})
	return task.DateOf(time.Unix(0, o.Version.Modified)), err
}

// errUnreadable means that the machine on which a job was submitted is reachable, but cannot read one of the job's input files.
var errUnreadable = errors.New("cannot be read")

// askHome asks the machine on which a job was submitted about an original.
func (f *fetcher) askHome(ctx context.Context, home task.NodeID, q *transport.OriginalRequest, m *meter) (*transport.OriginalReply, error) {
	ctx, cancel := transport.WithStallTimeout(ctx, f.Clock, askTimeout)
	defer cancel()
	var reply transport.OriginalReply
	switch err := f.Caller.Call(ctx, home, transport.MethodOriginal, q, &reply); {
	case errors.Is(err, task.ErrNoLeader):
		return nil, withSilent(errUnavailable, home)
	case err != nil:
		return nil, fmt.Errorf("%w on %s: %v", errUnreadable, f.Name(home), err)
	}
	if home != f.Self {
		m.remote.Store(true)
		m.received.Add(int64(len(reply.Content)))
		f.received.add(len(reply.Content))
	}
	return &reply, nil
}

// stream is the response body of a download. Each read updates the progress meter and resets the stall timer.
type stream struct {
	io.ReadCloser
	meter      *meter
	received   *traffic // nil if the download is not measured
	alive, end func()
}

func (s *stream) Read(b []byte) (int, error) {
	n, err := s.ReadCloser.Read(b)
	s.alive()
	s.meter.moved.Add(int64(n))
	if s.received != nil {
		s.received.add(n)
		s.meter.received.Add(int64(n))
	}
	return n, err
}

func (s *stream) Close() error {
	defer s.end()
	return s.ReadCloser.Close()
}

// open starts a download and returns the response body. A large download first waits for a free transfer slot.
func (f *fetcher) open(ctx context.Context, id task.NodeID, o *fileRequest, m *meter) (io.ReadCloser, error) {
	leave := func() {}
	if o.size() >= f.largeFrom && !o.Now {
		select {
		case f.slots <- struct{}{}:
			leave = func() { <-f.slots }
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	ctx, alive, cancel := f.untilStalled(ctx, o)
	s := &stream{meter: m, alive: alive, end: func() { cancel(); leave() }}
	if id != f.Self && !o.Now { // a user who reads slowly says nothing about the link
		s.received = &f.received
		before, ended := f.received.read(), f.received.begin()
		s.end = func() {
			ended()
			f.sources.note(id, f.received.read().since(before))
			cancel()
			leave()
		}
	}
	var err error
	if s.ReadCloser, err = f.post(ctx, id, o); err != nil {
		s.end()
		return nil, err
	}
	return s, nil
}

func (f *fetcher) post(ctx context.Context, id task.NodeID, o *fileRequest) (io.ReadCloser, error) {
	if id == f.Self {
		r, w := io.Pipe()
		context.AfterFunc(ctx, func() { w.CloseWithError(context.Cause(ctx)) }) // unblock the reader if the file is on a hanging network share
		go func(o fileRequest) {
			_ = f.sender.send(ctx, &o, w) // the reader sees a failure as a truncated response
			w.Close()
		}(*o)
		return r, nil
	}
	resp, err := f.web.post(ctx, id, o)
	if err != nil {
		return nil, withSilent(err, id)
	}
	if resp.StatusCode != http.StatusOK {
		defer resp.Body.Close()
		return nil, transport.ReadProblem(resp)
	}
	return transport.WithProgress(ctx, resp.Body), nil
}

// remoteFile reads a file from another machine without storing it.
type remoteFile struct {
	rest piece
	open func(piece) (io.ReadCloser, error)
	body io.ReadCloser // nil until the first Read after a Seek
}

func (r *remoteFile) Read(b []byte) (n int, err error) {
	if r.body == nil {
		if r.body, err = r.open(r.rest); err != nil {
			return 0, err
		}
	}
	n, err = r.body.Read(b)
	r.rest.From += int64(n)
	return n, err
}

func (r *remoteFile) Seek(offset int64, whence int) (int64, error) {
	offset += [...]int64{io.SeekStart: 0, io.SeekCurrent: r.rest.From, io.SeekEnd: r.rest.Size}[whence]
	if offset < 0 {
		return 0, errors.New("seek before the start of the file")
	}
	r.rest.From = offset
	return offset, r.Close()
}

func (r *remoteFile) Close() (err error) {
	if r.body != nil {
		err, r.body = r.body.Close(), nil
	}
	return err
}
