package transfer

import (
	"context"
	"io"
	"sync/atomic"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

// receive appends a piece to its file, and lets left see how far it has come. The store learns that only when the file is closed.
func (f *fetcher) receive(ctx context.Context, in *filestore.Incoming, p piece, body io.Reader) error {
	size := new(atomic.Int64)
	size.Store(p.From)
	f.arriving.Store(p.Sum, size)
	return in.Append(ctx, io.TeeReader(body, writerFunc(func(b []byte) (int, error) {
		size.Add(int64(len(b)))
		return len(b), nil
	})), p.Size-p.From)
}

// closeFile closes a file that may have been passed to receive.
func (f *fetcher) closeFile(in *filestore.Incoming, sum task.Sum) {
	f.arriving.Delete(sum)
	in.Close()
}

// left returns how many bytes of some files this machine lacks, whichever attempt downloads them.
func (f *fetcher) left(files []task.File) (bytes int64) {
	seen := map[task.Sum]bool{}
	for _, file := range files {
		switch {
		case file.Sum == "": // an original whose download has not begun
			bytes += file.Size
		case !seen[file.Sum] && f.memory.content(file.Sum) == nil:
			seen[file.Sum] = true
			bytes += max(file.Size-f.arrived(file.Sum), 0)
		}
	}
	return bytes
}

func (f *fetcher) arrived(sum task.Sum) int64 {
	if size, ok := f.arriving.Load(sum); ok {
		return size.(*atomic.Int64).Load()
	}
	size, _ := f.store.Arrived(sum)
	return size
}
