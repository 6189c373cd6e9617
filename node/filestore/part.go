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
)

// ErrWrongSum means that the content of a file is not what its sum says.
var ErrWrongSum = task.NewProblem(task.ErrInvalid, "its SHA-256 is wrong", "")

const (
	// blockSize is how much is read and written at once.
	blockSize = 256 << 10
	// syncEvery bounds the data that waits for the disk. One sync of gigabytes would hold up Raft's log for so long that the machine
	// loses its lead.
	syncEvery = 16 << 20
)

var (
	blocks = sync.Pool{New: func() any { return new([blockSize]byte) }}
	zeros  [blockSize]byte
)

// Part is a file that is still being written, under a temporary name.
type Part struct {
	file       *os.File
	hash       hash.Hash // nil if the part was continued
	size       int64
	endsInHole bool // so the file is still shorter than size
	unsynced   int64
	syncing    sync.WaitGroup
	syncErr    error
	hasRoom    func() error // asked after each syncEvery bytes; may be nil
}

// Continue makes a Part of an open file, which may have a beginning already.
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

// Size returns how many bytes the part has.
func (p *Part) Size() int64 { return p.size }

// Write appends to the part. A block of zeros becomes a hole, which takes no space.
func (p *Part) Write(b []byte) (int, error) {
	if p.endsInHole = bytes.Equal(b, zeros[:]); !p.endsInHole {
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
	p.syncing.Go(func() { p.syncErr = errors.Join(p.syncErr, p.file.Sync()) })
	if p.hasRoom != nil {
		return len(b), p.hasRoom()
	}
	return len(b), nil
}

// Finish closes the part. If it returns nil, the content has this sum and is on the disk, so that the file may get its name.
//
// A part that was continued is read again. A saved state of the hash would be faster, but after a power cut the disk may not have the bytes
// that the state stands for.
func (p *Part) Finish(ctx context.Context, sum task.Sum) error {
	defer p.Close()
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
	return errors.Join(p.syncErr, p.file.Sync())
}

// Close leaves the part as it is, to be continued.
func (p *Part) Close() {
	p.syncing.Wait()
	_, _ = p.grow(), p.file.Close()
}

// grow gives a file that ends in a hole its full size.
func (p *Part) grow() (err error) {
	if p.endsInHole {
		_, err = p.file.WriteAt(zeros[:1], p.size-1)
		p.endsInHole = false
	}
	return err
}

// Copy is io.Copy in whole blocks, until ctx ends. It also writes what it has read before an error.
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

// CopyN is Copy for exactly n bytes.
func CopyN(ctx context.Context, to io.Writer, from io.Reader, n int64) error {
	copied, err := Copy(ctx, to, io.LimitReader(from, n))
	if err == nil && copied < n {
		return io.ErrUnexpectedEOF
	}
	return err
}

// Measure reads to the end, and returns the sum and the size.
func Measure(ctx context.Context, from io.Reader) (task.Sum, int64, error) {
	h := sha256.New()
	size, err := Copy(ctx, h, from)
	return SumOf(h), size, err
}

// SumOf returns the sum of what was written to a SHA-256 hash.
func SumOf(h hash.Hash) task.Sum { return task.Sum(hex.EncodeToString(h.Sum(nil))) }

// SumOfText returns the sum of a text.
func SumOfText(text string) task.Sum {
	sum := sha256.Sum256([]byte(text))
	return task.Sum(hex.EncodeToString(sum[:]))
}
