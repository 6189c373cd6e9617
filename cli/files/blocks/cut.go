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

// Cut saves r as at least one block. Each has as many whole lines as fit into size bytes, or else one longer line.
func (s *Spool) Cut(r io.Reader, size int64) ([]task.File, error) {
	c := &cutter{spool: s}
	defer func() { _ = c.file.Close() }()
	if err := c.begin(); err != nil {
		return nil, err
	}
	buf := make([]byte, 256<<10)
	for {
		n, readErr := r.Read(buf)
		if err := errors.Join(s.take(int64(n)), c.add(buf[:n], size)); err != nil {
			return nil, err
		}
		if readErr == io.EOF {
			break
		} else if readErr != nil {
			return nil, readErr
		}
	}
	if c.length > 0 || len(c.done) == 0 {
		c.done = append(c.done, block(len(c.done), c.length))
	}
	if len(c.done) > task.MaxFiles {
		return nil, ErrTooMany
	}
	return c.done, c.file.Close()
}

func block(number int, size int64) task.File {
	return task.File{Name: fmt.Sprintf("%s%05d", task.BlockPrefix, number), Mode: 0o444, Size: size}
}

// cutter writes one block after the other.
type cutter struct {
	spool *Spool
	done  []task.File

	file   *os.File // the current block
	length int64
	whole  int64 // how many of its bytes are whole lines
}

func (c *cutter) begin() (err error) {
	if len(c.done) > task.MaxFiles {
		return ErrTooMany
	}
	c.file, err = os.Create(c.spool.Path(block(len(c.done), 0)))
	return err
}

func (c *cutter) add(data []byte, size int64) error {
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
			c.whole = c.length + int64(end) + 1
		}
		c.length += int64(len(part))
		data = data[len(part):]
		if c.length >= size && c.whole > 0 {
			if err := c.next(); err != nil {
				return err
			}
		}
	}
	return nil
}

// next ends the current block after its last whole line, and moves the rest into a new one.
func (c *cutter) next() error {
	full, whole := c.file, c.whole
	c.done = append(c.done, block(len(c.done), whole))
	c.length, c.whole = c.length-whole, 0
	err := c.begin()
	if err == nil {
		_, err = io.Copy(c.file, io.NewSectionReader(full, whole, c.length))
	}
	return errors.Join(err, full.Truncate(whole), full.Close())
}
