package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"lanjobs/node/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// patience is how long a download is tried again without getting a byte. It covers a restart of the sender.
	patience = 5 * time.Second
	// maxPieces is how many small files one order asks for.
	maxPieces = 256
	// maxWrongSums is how often a download may end with a wrong sum before it is given up.
	maxWrongSums = 3
	// maxSyncs is how many small files wait for the disk together, which then writes them in one go.
	maxSyncs = 32
)

// errNowhere means that no machine that answers has a file.
var errNowhere = errors.New("no machine that answers has it")

// fileError says which file could not be fetched.
type fileError struct {
	file task.File
	err  error
}

func (e *fileError) Error() string { return task.ShowFile(e.file.Name) + ": " + e.err.Error() }
func (e *fileError) Unwrap() error { return e.err }

// ownDisk reports whether an error comes from the disk of this machine, so that asking another sender would not help.
func ownDisk(err error) bool {
	_, is := errors.AsType[*fs.PathError](err)
	return is || errors.Is(err, task.ErrTooLarge)
}

// fetcher gets files from other machines.
type fetcher struct {
	*cluster
	store  *filestore.Store
	sender *sender
	web    *http.Transport
	turns  chan struct{} // one element for each large download; more of them wait
}

// fetch returns when all files are in the store. The caller has pinned them. The error is a *fileError.
func (f *fetcher) fetch(ctx context.Context, files []task.File, m *meter) error {
	lacking := func(list []task.File) []task.File {
		seen := map[task.Sum]bool{}
		return only(list, func(file task.File) bool {
			again := seen[file.Sum]
			seen[file.Sum] = true
			return !again && !f.store.Has(ctx, file.Sum)
		})
	}
	busy := map[task.NodeID]bool{}
	err := f.retry(ctx, m, func(check bool) error {
		if files = lacking(files); len(files) == 0 {
			return nil
		}
		if err := f.prepare(ctx, files, m); err != nil {
			return err
		}
		first := files[0].Sum
		if check {
			f.survey(ctx, f.Others(), transport.HaveRequest{Sums: task.Sums(files), Check: true}, nil)
		}
		found := f.survey(ctx, f.Others(), transport.HaveRequest{Sums: task.Sums(files)}, func(h holdings) bool {
			return slices.ContainsFunc(h.of(first), func(id task.NodeID) bool { return !busy[id] })
		})
		senders, err := found.of(first), errNowhere
		for _, i := range rand.Perm(len(senders)) {
			id := senders[i]
			failed := f.fetchFrom(ctx, id, only(files, func(file task.File) bool { return found[id][file.Sum] }), m)
			if failed == nil || ownDisk(failed) || errors.Is(failed, filestore.ErrWrongSum) {
				return cmp.Or(failed, errMore)
			}
			if busy[id] = true; !errors.Is(err, task.ErrConflict) { // a busy sender is worth waiting for, whatever the others said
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

// prepare makes room for what is missing of some files, and starts to measure their download.
func (f *fetcher) prepare(ctx context.Context, files []task.File, m *meter) error {
	missing := task.TotalSize(files)
	for _, file := range files {
		arrived, _ := f.store.Arrived(file.Sum)
		missing -= arrived
	}
	m.begin(task.Fetching, files, missing)
	return f.store.MakeRoom(ctx, missing)
}

// errMore makes retry go on at once.
var errMore = errors.New("more files are to be fetched")

// retry calls try until it succeeds, for as long as bytes arrive or a sender is busy. check says that the last try ended with a wrong sum.
func (f *fetcher) retry(ctx context.Context, m *meter, try func(check bool) error) error {
	var err error
	lastHope, wrong, wait := f.Clock.Awake(), 0, 20*time.Millisecond
	for {
		before := m.moved.Load()
		if err = try(errors.Is(err, filestore.ErrWrongSum)); errors.Is(err, filestore.ErrWrongSum) {
			wrong++
		}
		if m.moved.Load() > before || errors.Is(err, task.ErrConflict) {
			lastHope = f.Clock.Awake()
		}
		switch {
		case err == errMore:
			continue
		case err == nil || ownDisk(err) || errors.Is(err, errChanged) || wrong == maxWrongSums || f.Clock.Awake()-lastHope >= patience || !f.pause(ctx, wait):
			return err
		}
		wait = min(2*wait, 250*time.Millisecond)
	}
}

// fetchFrom downloads files from one machine.
func (f *fetcher) fetchFrom(ctx context.Context, id task.NodeID, files []task.File, m *meter) error {
	for some := range batches(files) {
		if err := f.download(ctx, id, some, m); err != nil {
			return err
		}
	}
	return nil
}

// batches yields small files together, and each large one alone.
func batches(files []task.File) iter.Seq[[]task.File] {
	return func(yield func([]task.File) bool) {
		for n := 1; len(files) > 0; files, n = files[n:], 1 {
			for size := files[0].Size; n < min(len(files), maxPieces) && size+files[n].Size < large; n++ {
				size += files[n].Size
			}
			if !yield(files[:n]) {
				return
			}
		}
	}
}

// download sends one order.
func (f *fetcher) download(ctx context.Context, id task.NodeID, files []task.File, m *meter) error {
	o := &order{}
	var parts []*filestore.Incoming
	for _, file := range files {
		in, err := f.store.Begin(file.Sum)
		if err == filestore.ErrTaken {
			continue
		} else if err != nil {
			return err
		}
		defer in.Close()
		parts, o.Pieces = append(parts, in), append(o.Pieces, piece{file.Sum, min(in.Size(), file.Size), file.Size})
	}
	if len(parts) == 0 {
		return filestore.ErrTaken
	}
	body, err := f.open(ctx, id, o, m)
	if err != nil {
		return err
	}
	defer body.Close()
	var commits errgroup.Group
	commits.SetLimit(maxSyncs)
	for i, p := range o.Pieces {
		if err = parts[i].Append(ctx, body, p.Size-p.From); err != nil {
			break
		}
		commits.Go(func() error { return parts[i].Commit(ctx, p.Sum) })
	}
	return cmp.Or(commits.Wait(), err)
}

// fetchOriginal reads a file at the home of its job, and gives it a path outside of the store: only one shard needs it.
func (f *fetcher) fetchOriginal(ctx context.Context, home task.Home, file task.File, path string, m *meter) error {
	o := &order{Original: &transport.OriginalRequest{Offer: home.Offer, Name: file.Name}}
	return f.retry(ctx, m, func(bool) error {
		now, err := f.versionAt(ctx, home.Node, o.Original)
		if err != nil {
			return err
		}
		o.Version = cmp.Or(o.Version, now)
		file.Size, file.Sum = o.Version.Size, filestore.SumOfText(fmt.Sprint(home, file.Name, o.Version))
		in, err := f.store.Begin(file.Sum)
		if err != nil {
			return err
		}
		defer in.Close()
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
		if err := in.Append(ctx, body, o.size()); err != nil {
			return err
		}
		sum := make([]byte, len(file.Sum))
		if _, err := io.ReadFull(body, sum); err != nil {
			return err
		}
		defer in.Discard()
		return in.MoveTo(ctx, task.Sum(sum), path)
	})
}

// errUnreadable means that the home of a job answers, but cannot read an original.
var errUnreadable = errors.New("cannot be read")

func (f *fetcher) versionAt(ctx context.Context, home task.NodeID, q *transport.OriginalRequest) (version transport.OriginalReply, err error) {
	ctx, cancel := transport.WithTimeout(ctx, f.Clock, askTimeout)
	defer cancel()
	switch err := f.Caller.Call(ctx, home, transport.MethodOriginal, q, &version); {
	case errors.Is(err, task.ErrNoLeader):
		return version, errNowhere
	case err != nil:
		return version, fmt.Errorf("%w on %s: %v", errUnreadable, f.Name(home), err)
	}
	return version, nil
}
