package output

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"lanjobs/task"
)

// Copied is the position up to which a log was copied: the sequence number of a log file, and an offset in that file.
type Copied struct {
	Seq    uint64
	Offset int64
}

// Next returns the next part of a log that has not been copied, at most limit bytes of one file. The part has no data if there is no new
// output. Copied bytes never change, because a reused log file gets a new sequence number.
func (f *Folder) Next(x task.ExecutionID, c Copied, limit int) (task.LogPart, error) {
	part := task.LogPart{Execution: x}
	segments, err := f.openSegments(x)
	if err != nil {
		return part, err
	}
	defer closeSegments(segments)
	for i, seg := range segments {
		size, err := seg.file.Seek(0, io.SeekEnd)
		if err != nil {
			return part, err
		}
		from := int64(0)
		if seg.seq == c.Seq {
			from = c.Offset
		}
		hasOnlyHeader := seg.seq == 0 && size <= int64(logHeader)
		if seg.seq < c.Seq || size <= from || hasOnlyHeader {
			continue
		}
		data := make([]byte, min(size-from, int64(max(limit, logHeader))))
		n, err := seg.file.ReadAt(data, from)
		if err != nil && !errors.Is(err, io.EOF) {
			return part, err
		}
		// Check the header again. On Windows, log rotation may have overwritten the file while it was being read.
		if now, err := readSegmentHead(io.NewSectionReader(seg.file, 0, int64(logHeader))); err != nil || now.seq != seg.seq {
			return part, nil
		}
		part.Seq = seg.seq
		part.Offset = from
		part.Data = data[:n]
		part.Last = i == len(segments)-1 && from+int64(n) == size
		return part, nil
	}
	return part, nil
}

// Silence returns the whole log of an attempt that has printed nothing. Its own log lacks the mark that says that a copy is complete.
func Silence(x task.ExecutionID) task.LogPart {
	data := append([]byte(logMagic), make([]byte, logHeader-len(logMagic))...)
	return task.LogPart{Execution: x, Data: append(data, byte(markEnd), 0), Last: true}
}

// maxCopiedFile is the maximum size of a copied log file. Long lines can make a file somewhat larger than planned.
var maxCopiedFile = ringSize(task.MaxKeepOutputMB<<20) + logOverfull + 1<<20

// Store writes parts of another machine's logs into a folder of copies. For each part it returns the size of the copied file, from which
// the sender continues. Storing the same part twice is harmless. A short log that arrives whole goes into a pack.
func (f *Folder) Store(parts []task.LogPart) (sizes []int64, err error) {
	defer func() { err = cmp.Or(err, f.Flush()) }()
	for i := range parts {
		size, err := f.store(&parts[i])
		if err != nil {
			return nil, err
		}
		sizes = append(sizes, size)
	}
	return sizes, nil
}

func (f *Folder) store(p *task.LogPart) (size int64, err error) {
	if !isValid(p) {
		return 0, fmt.Errorf("store a part of the log of attempt %q: %w", p.Execution, task.ErrInvalid)
	}
	if p.Seq > 0 || p.Offset > 0 {
		return storeInFile(f.Dir, p)
	}
	switch have := f.short(p.Execution); {
	case bytes.HasPrefix(have, p.Data):
		return int64(len(have)), nil
	case isOfTask(p.Execution) && isWholeShortLog(p.Data):
		f.Add(p.Execution, bytes.Clone(p.Data))
		return int64(len(p.Data)), nil
	case have != nil: // it would hide the new log
		if err := f.Drop(p.Execution.Fence()); err != nil {
			return 0, err
		}
	}
	return storeInFile(f.Dir, p)
}

// isValid reports whether a part has a safe name, and a place and header that a log can have.
func isValid(p *task.LogPart) bool {
	if !plainName(string(p.Execution)) || p.Offset < 0 || p.Offset > maxCopiedFile-int64(len(p.Data)) {
		return false
	}
	return p.Offset > 0 || len(p.Data) >= logHeader && binary.BigEndian.Uint64(p.Data[len(logMagic):]) == p.Seq
}

// isWholeShortLog reports whether data is a short log up to the mark of its end.
func isWholeShortLog(data []byte) bool {
	seg, err := shortSegment(data)
	if err != nil || len(data) > MaxShortLog {
		return false
	}
	p, err := copyLog([]segment{seg}, streamBoth, 0, MaxShortLog, MaxShortLog, true)
	return err == nil && p.Ended
}

func storeInFile(dir string, p *task.LogPart) (size int64, err error) {
	end := p.Offset + int64(len(p.Data))
	path := logPath(filepath.Join(dir, string(p.Execution)), slotOf(p.Seq))
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return 0, err
	}
	defer func() { err = cmp.Or(err, f.Close()) }()
	old, err := readSegmentHead(f)
	switch {
	case err == nil && old.seq > p.Seq:
		return end, nil // the part is a late duplicate of a log file that was replaced
	case err == nil && old.seq == p.Seq:
		info, err := f.Stat()
		if err != nil {
			return 0, err
		}
		if info.Size() < p.Offset || info.Size() >= end {
			return info.Size(), nil
		}
	case p.Offset > 0:
		return 0, nil // the copy lacks the start of the file, so the sender must start over
	default:
		if err := f.Truncate(0); err != nil {
			return 0, err
		}
	}
	_, err = f.WriteAt(p.Data, p.Offset)
	return end, err
}
