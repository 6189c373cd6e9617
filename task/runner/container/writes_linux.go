package container

import (
	"encoding/binary"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// writeWatch sees the command write the entries of the unmounted folders. No other task can write there. A nil watch has seen nothing.
type writeWatch struct {
	fd      int
	folders map[int32]string // by watch descriptor
}

const (
	writeEvents = unix.IN_CLOSE_WRITE | unix.IN_MOVED_TO
	// The kernel merges equal events that follow each other. One of these comes between two writes, unless a file is renamed from elsewhere.
	separatingEvents = unix.IN_OPEN | unix.IN_MOVED_FROM
)

// watchWrites returns nil if the user has no inotify instance left.
func watchWrites(folders unmountedFolders) *writeWatch {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil
	}
	w := &writeWatch{fd: fd, folders: map[int32]string{}}
	for dir := range folders {
		descriptor, err := unix.InotifyAddWatch(fd, dir, writeEvents|separatingEvents)
		if err == nil {
			w.folders[int32(descriptor)] = dir
		}
	}
	return w
}

// writtenOnce returns the paths that have certainly been written only once. It can be called once.
func (w *writeWatch) writtenOnce() map[string]bool {
	once := map[string]bool{}
	var previous event
	for _, e := range w.events() {
		if e.mask&writeEvents != 0 {
			_, isRepeated := once[e.path]
			mayBeMerged := e.mask&unix.IN_MOVED_TO != 0 && previous.mask&unix.IN_MOVED_FROM == 0
			once[e.path] = !isRepeated && !mayBeMerged
		}
		previous = e
	}
	return once
}

type event struct {
	path string
	mask uint32
}

// events returns all events so far, or none if the kernel has dropped some.
func (w *writeWatch) events() (events []event) {
	if w == nil {
		return nil
	}
	buffer := make([]byte, 64<<10)
	for {
		n, err := unix.Read(w.fd, buffer)
		if err == unix.EAGAIN {
			return events
		}
		if err != nil {
			return nil
		}
		for rest := buffer[:n]; len(rest) > 0; {
			var raw unix.InotifyEvent
			header, err := binary.Decode(rest, binary.NativeEndian, &raw)
			if err != nil || raw.Mask&unix.IN_Q_OVERFLOW != 0 {
				return nil
			}
			end := header + int(raw.Len)
			name := unix.ByteSliceToString(rest[header:end])
			events = append(events, event{filepath.Join(w.folders[raw.Wd], name), raw.Mask})
			rest = rest[end:]
		}
	}
}

func (w *writeWatch) close() {
	if w != nil {
		_ = unix.Close(w.fd) // nothing was written to it
	}
}
