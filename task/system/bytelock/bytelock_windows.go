package bytelock

import (
	"errors"
	"io"
	"math"
	"os"

	"golang.org/x/sys/windows"
)

// Ignore returns a reader for a file that has just been opened. It reads locked bytes too.
func Ignore(file *os.File) Reader {
	return io.NewSectionReader(fallback{first: file, second: mapped{file}}, 0, math.MaxInt64)
}

// fallback uses its second reader for the reads that a lock refuses.
type fallback struct{ first, second io.ReaderAt }

// ReadAt implements io.ReaderAt.
func (f fallback) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.first.ReadAt(p, offset)
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return f.second.ReadAt(p, offset)
	}
	return n, err
}

// viewStep is the allocation granularity of Windows. A view must begin at a multiple of it.
const viewStep = 64 << 10

// mapped reads a file through views. Each lasts for one read only, since the file's program may be running.
type mapped struct{ file *os.File }

// ReadAt implements io.ReaderAt.
func (m mapped) ReadAt(p []byte, offset int64) (int, error) {
	info, err := m.file.Stat()
	if err != nil {
		return 0, err
	}
	left := max(info.Size()-offset, 0) // a lock may reach beyond the end, but a view cannot
	n := int(min(int64(len(p)), left))
	if n > 0 {
		err = m.copyView(p[:n], offset)
	}
	switch {
	case err != nil:
		return 0, &os.PathError{Op: "read", Path: m.file.Name(), Err: err}
	case n < len(p):
		return n, io.EOF
	}
	return n, nil
}

func (m mapped) copyView(p []byte, offset int64) error {
	mapping, err := windows.CreateFileMapping(windows.Handle(m.file.Fd()), nil, windows.PAGE_READONLY, 0, 0, nil)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(mapping)
	skipped := offset % viewStep
	start := offset - skipped
	view, err := windows.MapViewOfFile(mapping, windows.FILE_MAP_READ, uint32(start>>32), uint32(start), uintptr(skipped)+uintptr(len(p)))
	if err != nil {
		return err
	}
	defer windows.UnmapViewOfFile(view)
	// The kernel makes the copy, so that a failing disk gives an error. In a copy of our own, it would be a fault that ends the process.
	return windows.ReadProcessMemory(windows.CurrentProcess(), view+uintptr(skipped), &p[0], uintptr(len(p)), nil)
}
