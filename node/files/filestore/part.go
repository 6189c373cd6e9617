package filestore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"os"
	"sync"

	"lanjobs/task"
	"lanjobs/task/system/fsync"
)

// ErrWrongSum means that a file's content does not match its SHA-256 checksum.
var ErrWrongSum = task.NewProblem(task.ErrInvalid, "the file's SHA-256 is wrong", "")

const (
	// blockSize is the size of the buffer for copying files.
	blockSize = 256 << 10
	// syncEvery is the number of bytes written between two fsyncs. One fsync of gigabytes would block writes to the Raft log for so long that
	// the machine would lose leadership.
	syncEvery = 16 << 20
)

var (
	blocks = sync.Pool{New: func() any { return new([blockSize]byte) }}
	zeros  [blockSize]byte
)

// Part is a file that is still being written, under a temporary name.
type Part struct {
	file       *os.File
	hash       hash.Hash // nil for a resumed file, which is hashed when it is complete
	size       int64
	endsInHole bool // the last block was all zeros and was not written, so the file on disk is too short
	unsynced   int64
	syncing    sync.WaitGroup
	syncErr    error
	hasRoom    func() error // optional check for free disk space, called at each fsync
}

// Continue returns a Part that appends to an open file. The file may already contain data from an interrupted transfer.
func Continue(file *os.File) (*Part, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	p := &Part{file: file, size: info.Size()}
	if p.size == 0 {
		p.hash = sha256.New()
	}
	return p, nil
}

// Size returns the number of bytes received so far.
func (p *Part) Size() int64 { return p.size }

// Write appends to the file. It skips blocks of zeros, so that the file is sparse.
func (p *Part) Write(b []byte) (int, error) {
	p.endsInHole = bytes.Equal(b, zeros[:])
	if !p.endsInHole {
		if _, err := p.file.WriteAt(b, p.size); err != nil {
			return 0, err
		}
		p.unsynced += int64(len(b))
	}
	if p.hash != nil {
		p.hash.Write(b)
	}
	p.size += int64(len(b))
	if p.unsynced < syncEvery {
		return len(b), nil
	}
	p.unsynced = 0
	p.syncing.Wait()
	p.syncing.Go(func() { p.syncErr = errors.Join(p.syncErr, fsync.Contents(p.file)) })
	if p.hasRoom != nil {
		return len(b), p.hasRoom()
	}
	return len(b), nil
}

// Finish verifies the checksum, syncs the file and closes it. If it returns nil, the caller may give the file its final name. The file
// survives a power cut once its folder is synced too.
//
// A resumed file is read again from the start. Saving the state of the hash would be faster, but a power cut can lose bytes that were already
// hashed.
func (p *Part) Finish(ctx context.Context, sum task.Sum) error {
	defer p.Close()
	if err := p.verify(ctx, sum); err != nil {
		return err
	}
	return fsync.Contents(p.file)
}

// FinishUnsynced is Finish for a caller that syncs several files together. If the checksum is right, it returns the open file, which the
// caller must sync and close.
func (p *Part) FinishUnsynced(ctx context.Context, sum task.Sum) (*os.File, error) {
	if err := p.verify(ctx, sum); err != nil {
		p.Close()
		return nil, err
	}
	return p.file, nil
}

// verify returns an error if the file does not have the checksum, or an earlier sync has failed. It leaves the file open, and does not sync
// it.
func (p *Part) verify(ctx context.Context, sum task.Sum) error {
	if err := p.grow(); err != nil {
		return err
	}
	if p.hash == nil {
		p.hash = sha256.New()
		if _, err := Copy(ctx, p.hash, p.file); err != nil {
			return err
		}
	}
	if SumOf(p.hash) != sum {
		return ErrWrongSum
	}
	p.syncing.Wait()
	return p.syncErr
}

// Close closes the partial file and keeps it, so that the transfer can be resumed.
func (p *Part) Close() {
	p.syncing.Wait()
	_, _ = p.grow(), p.file.Close()
}

// grow extends a sparse file to its full size if the zeros at its end were skipped.
func (p *Part) grow() (err error) {
	if p.endsInHole {
		_, err = p.file.WriteAt(zeros[:1], p.size-1)
		p.endsInHole = false
	}
	return err
}

// Copy is like io.Copy, but fills its buffer before each write and stops when ctx ends. Data read before an error is still written.
func Copy(ctx context.Context, to io.Writer, from io.Reader) (total int64, err error) {
	block := blocks.Get().(*[blockSize]byte)
	defer blocks.Put(block)
	for err == nil && ctx.Err() == nil {
		filled := 0
		for n := 0; filled < blockSize && err == nil; filled += n {
			n, err = from.Read(block[filled:])
		}
		if filled == 0 {
			break
		}
		if _, err := to.Write(block[:filled]); err != nil {
			return total, err
		}
		total += int64(filled)
	}
	switch {
	case err == io.EOF:
		return total, nil
	case ctx.Err() != nil:
		return total, context.Cause(ctx)
	}
	return total, err
}

// CopyN copies exactly n bytes. It returns io.ErrUnexpectedEOF if the reader has fewer.
func CopyN(ctx context.Context, to io.Writer, from io.Reader, n int64) error {
	copied, err := Copy(ctx, to, io.LimitReader(from, n))
	if err == nil && copied < n {
		return io.ErrUnexpectedEOF
	}
	return err
}

// Measure reads until EOF and returns the SHA-256 and the size of the data.
func Measure(ctx context.Context, from io.Reader) (task.Sum, int64, error) {
	h := sha256.New()
	size, err := Copy(ctx, h, from)
	return SumOf(h), size, err
}

// SumOf returns the current value of a SHA-256 hash in hexadecimal.
func SumOf(h hash.Hash) task.Sum { return task.Sum(hex.EncodeToString(h.Sum(nil))) }

// SumOfText returns the SHA-256 of a string in hexadecimal.
func SumOfText(text string) task.Sum {
	sum := sha256.Sum256([]byte(text))
	return task.Sum(hex.EncodeToString(sum[:]))
}
