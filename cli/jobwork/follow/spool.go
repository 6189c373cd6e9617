package follow

import (
	"fmt"
	"io"
	"os"
	"sync"

	"lanjobs/task/system/fileop"
)

// spoolFileBytes is the size at which a spool begins a new file. A file is deleted when nothing in it is needed any more.
const spoolFileBytes = 64 << 20

// spool keeps output in temporary files until its turn comes. All attempts share these files, so that a million short outputs do not need a
// million files.
type spool struct {
	mu     sync.Mutex
	newest *spoolFile
	files  map[*spoolFile]bool
}

type spoolFile struct {
	*os.File
	size, needed int64
	unlinked     bool
}

// spooled is one stream of an attempt's output in a spool.
type spooled []extent

type extent struct {
	file     *spoolFile
	from, to int64
}

// add appends data to a stream.
func (s *spool) add(to *spooled, data []byte) error {
	if len(data) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f, err := s.current()
	if err == nil {
		_, err = f.WriteAt(data, f.size)
	}
	if err != nil {
		return &writeError{fmt.Errorf("output cannot be kept until its turn (to use another folder, set TMPDIR): %w", err)}
	}
	end := f.size + int64(len(data))
	if last := len(*to) - 1; last >= 0 && (*to)[last].file == f && (*to)[last].to == f.size {
		(*to)[last].to = end
	} else {
		*to = append(*to, extent{f, f.size, end})
	}
	f.size, f.needed = end, f.needed+int64(len(data))
	return nil
}

// current returns the file that takes new output. The caller holds mu.
func (s *spool) current() (*spoolFile, error) {
	if s.newest != nil && s.newest.size < spoolFileBytes {
		return s.newest, nil
	}
	f, err := os.CreateTemp("", "lanjobs-output-")
	if err != nil {
		return nil, err
	}
	if s.files == nil {
		s.files = map[*spoolFile]bool{}
	}
	// Unlink it now, so that nothing is left if this process is killed. Windows refuses that.
	s.newest = &spoolFile{File: f, unlinked: fileop.TryRemove(f.Name()) == nil}
	s.files[s.newest] = true
	return s.newest, nil
}

// copyTo writes a stream to w. buffer is used for the copy.
func (p spooled) copyTo(w io.Writer, buffer []byte) error {
	for _, e := range p {
		if _, err := io.CopyBuffer(w, io.NewSectionReader(e.file, e.from, e.to-e.from), buffer); err != nil {
			return err
		}
	}
	return nil
}

func (p spooled) reader() io.Reader {
	parts := make([]io.Reader, len(p))
	for i, e := range p {
		parts[i] = io.NewSectionReader(e.file, e.from, e.to-e.from)
	}
	return io.MultiReader(parts...)
}

// truncate returns the first n bytes of a stream, and frees the rest.
func (s *spool) truncate(p spooled, n int64) (head spooled) {
	for _, e := range p {
		cut := min(e.from+n, e.to)
		if cut > e.from {
			head = append(head, extent{e.file, e.from, cut})
		}
		if cut < e.to {
			s.free(spooled{{e.file, cut, e.to}})
		}
		n -= cut - e.from
	}
	return head
}

// free gives up the space of a stream.
func (s *spool) free(p spooled) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range p {
		e.file.needed -= e.to - e.from
		switch {
		case e.file.needed > 0:
		case e.file == s.newest:
			e.file.size = 0
		default:
			s.remove(e.file)
		}
	}
}

// close deletes all files.
func (s *spool) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for f := range s.files {
		s.remove(f)
	}
}

func (s *spool) remove(f *spoolFile) {
	delete(s.files, f)
	_ = f.Close()
	if !f.unlinked {
		_ = fileop.Remove(f.Name()) // the system cleans its temporary folder
	}
}
