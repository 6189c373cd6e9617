package blocks

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"lanjobs/task"
)

// ErrTooMany means that the input has more blocks than a job may have files.
var ErrTooMany = errors.New("too many blocks")

// Cut splits r into block files in the spool, and returns at least one. A block has as many whole lines as fit into size bytes, or else a
// single longer line.
func (s *Spool) Cut(r io.Reader, size int64) ([]task.File, error) {
	c := &cutter{spool: s}
	defer func() { _ = c.file.Close() }()
	if err := c.createBlock(); err != nil {
		return nil, err
	}
	buf := make([]byte, 256<<10)
	for {
		n, readErr := r.Read(buf)
		if err := errors.Join(s.reserve(int64(n)), c.write(buf[:n], size)); err != nil {
			return nil, err
		}
		if readErr == io.EOF {
			break
		} else if readErr != nil {
			return nil, readErr
		}
	}
	if c.length > 0 || len(c.done) == 0 {
		c.done = append(c.done, blockFile(len(c.done), c.length))
	}
	if len(c.done) > task.MaxFiles {
		return nil, ErrTooMany
	}
	return c.done, c.file.Close()
}

// blockFile returns the task.File for the block with a number.
func blockFile(number int, size int64) task.File {
	return task.File{Name: fmt.Sprintf("%s%05d", task.BlockPrefix, number), Mode: 0o444, Size: size}
}

// cutter streams data into consecutive block files.
type cutter struct {
	spool *Spool
	done  []task.File

	file        *os.File // the current block
	length      int64
	lastLineEnd int64 // the offset after the last newline in the current block
}

// createBlock creates the file of the next block.
func (c *cutter) createBlock() (err error) {
	if len(c.done) > task.MaxFiles {
		return ErrTooMany
	}
	c.file, err = os.Create(c.spool.Path(blockFile(len(c.done), 0)))
	return err
}

// write appends data to the current block, and starts a new block whenever the current one has size bytes and a whole line.
func (c *cutter) write(data []byte, size int64) error {
	for len(data) > 0 {
		part := data
		if room := size - c.length; room > 0 {
			part = data[:min(int64(len(data)), room)]
		} else if end := bytes.IndexByte(data, '\n'); end >= 0 {
			part = data[:end+1]
		}
		if _, err := c.file.Write(part); err != nil {
			return err
		}
		if end := bytes.LastIndexByte(part, '\n'); end >= 0 {
			c.lastLineEnd = c.length + int64(end) + 1
		}
		c.length += int64(len(part))
		data = data[len(part):]
		if c.length >= size && c.lastLineEnd > 0 {
			if err := c.rotate(); err != nil {
				return err
			}
		}
	}
	return nil
}

// rotate ends the current block after its last whole line, and moves the partial line into a new block.
func (c *cutter) rotate() error {
	full, lastLineEnd := c.file, c.lastLineEnd
	c.done = append(c.done, blockFile(len(c.done), lastLineEnd))
	c.length, c.lastLineEnd = c.length-lastLineEnd, 0
	err := c.createBlock()
	if err == nil {
		_, err = io.Copy(c.file, io.NewSectionReader(full, lastLineEnd, c.length))
	}
	return errors.Join(err, full.Truncate(lastLineEnd), full.Close())
}
