package filestore

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"

	"lanjobs/task"
)

// Staged is a file that has arrived, but is not part of the store until Keep is called. Nobody else can find it.
type Staged struct {
	store   *Store
	key     task.Sum // the random name of the partial file
	content task.File
	unpin   func()
}

// Stage reads a file whose size and checksum are not known yet. If it succeeds, the caller must call Close.
func (s *Store) Stage(ctx context.Context, from io.Reader) (*Staged, error) {
	f := &Staged{store: s, key: SumOfText(rand.Text())}
	in, err := s.Begin(f.key)
	if err != nil {
		return nil, err
	}
	in.hasRoom = func() error { return s.MakeRoom(ctx, syncEvery) }
	if _, err = Copy(ctx, in, from); err == nil {
		err = s.MakeRoom(ctx, 0)
	}
	if err != nil {
		in.Discard()
		return nil, err
	}
	f.content, f.unpin = task.File{Size: in.size, Sum: SumOf(in.hash)}, s.Pin(f.key)
	in.Close()
	return f, nil
}

// Content returns the file's size and checksum.
func (f *Staged) Content() task.File { return f.content }

// Open opens the file for reading. It works only before Keep, and not for an empty file.
func (f *Staged) Open() (fs.File, error) { return os.Open(f.store.path(f.key) + partSuffix) }

// Keep adds the file to the store, where it is safe from cleaning until Close, and for PromiseFor after that.
func (f *Staged) Keep(ctx context.Context) error {
	sum, unpinKey := f.content.Sum, f.unpin
	unpinSum := f.store.Pin(sum)
	f.unpin = func() { f.store.Promise(sum); unpinKey(); unpinSum() }
	if f.store.Has(ctx, sum) {
		return nil
	}
	in, err := f.store.Begin(f.key)
	if err != nil {
		return err
	}
	if err = in.Commit(ctx, sum); errors.Is(err, ErrWrongSum) {
		return errors.New("the disk has not kept the file as it was written")
	}
	return err
}

// Close deletes the file, unless it was kept.
func (f *Staged) Close() {
	f.store.remove(f.key, func(*entry) bool { return true })
	f.unpin()
}
