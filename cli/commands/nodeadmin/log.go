package nodeadmin

import (
	"io"
	"os"
	"path/filepath"
	"sync"

	"lanjobs/cli/localnode/host"
	"lanjobs/task/system/fileop"
)

// maxNodeLog is the size at which node.log is rotated. One old log is kept, as node.log.1.
const maxNodeLog = 10 << 20

// nodeLog writes the log of a background node and limits its size. It truncates the file instead of renaming it, because standard error points
// to the same file and Go writes crash reports there.
type nodeLog struct {
	path string
	max  int64

	mu   sync.Mutex
	file *os.File
}

func (l *nodeLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if info, err := l.file.Stat(); err == nil && info.Size()+int64(len(b)) > l.max {
		if err := l.rotate(); err != nil {
			return 0, err
		}
	}
	return l.file.Write(b)
}

// rotate copies the text to the old log and empties the file. If the disk is full, the text is dropped, so that the log does not keep the
// disk full.
func (l *nodeLog) rotate() error {
	old := l.path + ".1"
	text, err := os.ReadFile(l.path)
	if err != nil || os.WriteFile(old, text, 0o600) != nil {
		_ = fileop.Remove(old)
	}
	return os.Truncate(l.path, 0)
}

// boundLog adds log rotation to out if out is the file node.log in dataDir. It returns other writers, such as a terminal, unchanged.
func boundLog(out io.Writer, dataDir string) io.Writer {
	f, ok := out.(*os.File)
	if !ok {
		return out
	}
	path := filepath.Join(dataDir, host.LogName)
	here, err := f.Stat()
	if err != nil {
		return out
	}
	if there, err := os.Stat(path); err != nil || !os.SameFile(here, there) {
		return out
	}
	return &nodeLog{path: path, max: maxNodeLog, file: f}
}
