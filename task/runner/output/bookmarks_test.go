package output

import (
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"lanjobs/task/system/sysclock"
)

// writeMixedLog writes about size bytes to both streams of x1, with unfinished lines and many timestamps.
func writeMixedLog(dir string, size int, granted int64) {
	random := rand.New(rand.NewPCG(1, uint64(granted)))
	w := NewWriter(dir, "x1", sysclock.New(), granted)
	w.Keep = 100 << 20
	w.Append(StreamErr, []byte("starting: "))
	for written := 0; written < size; {
		s := StreamOut
		if written > size/2 && random.IntN(10) == 0 {
			s = StreamErr
		}
		text := strings.Repeat("some words\n", random.IntN(2000)) + "more"
		w.granted++
		w.timed = 0
		w.Append(s, []byte(text))
		if random.IntN(3) == 0 {
			w.FlushStale()
			w.FlushStale()
		}
		written += len(text)
	}
	w.Close()
}

type countedFile struct {
	segmentFile
	read *int
}

func (f countedFile) Read(p []byte) (int, error) {
	n, err := f.segmentFile.Read(p)
	*f.read += n
	return n, err
}

func (f countedFile) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.segmentFile.ReadAt(p, at)
	*f.read += n
	return n, err
}

// readCounted returns a piece of x1, and how many bytes of its files were read for it.
func readCounted(t *testing.T, f *Folder, q Query, s Stream) (p Piece, read int) {
	t.Helper()
	segments, err := f.openSegments("x1")
	if err != nil {
		t.Fatal(err)
	}
	defer closeSegments(segments)
	for i := range segments {
		segments[i].file = countedFile{segments[i].file, &read}
	}
	p, err = readPart(segments, q, s, int64(q.Limit))
	if err != nil {
		t.Fatal(err)
	}
	return p, read
}

func TestLongLogIsReadAboutOnce(t *testing.T) {
	const size = 16 << 20
	f := folder(t.TempDir())
	writeMixedLog(f.Dir, size, 0)
	total := 0
	for p := (Piece{}); !p.Done; {
		var read int
		p, read = readCounted(t, f, Query{From: p.Next, Limit: 1 << 20}, streamBoth)
		total += read
	}
	if total < size || total > size*3/2 {
		t.Errorf("read %d bytes for a log of %d, want about as many", total, size)
	}
	for _, s := range []Stream{streamBoth, StreamOut, StreamErr} {
		end, _ := readCounted(t, f, Query{Tail: 1, Limit: 100}, s)
		for _, q := range []Query{{From: end.Next, Limit: 100}, {Tail: 1, Limit: 100}, {Tail: 1, To: end.Next / 2, Limit: 100}} {
			if _, read := readCounted(t, f, q, s); read > 8*bookmarkEvery {
				t.Errorf("stream %d, %+v: read %d bytes, want at most %d", s, q, read, 8*bookmarkEvery)
			}
		}
	}
}

// wantSamePieces compares what a Folder reads with what a new one reads, which has no bookmarks.
func wantSamePieces(t *testing.T, f *Folder, marks []bookmark) {
	t.Helper()
	for _, mark := range marks {
		for s, offset := range mark.offsets {
			for _, q := range []Query{{From: offset - 1}, {From: offset}, {From: offset + 1}, {Tail: 2, To: offset}, {Tail: 2}} {
				q.Limit = 100
				got, _ := readCounted(t, f, q, Stream(s))
				want, _ := readCounted(t, folder(f.Dir), q, Stream(s))
				if !reflect.DeepEqual(got, want) {
					t.Fatalf("stream %d, %+v:\ngot  %+v\nwant %+v", s, q, got, want)
				}
			}
		}
	}
}

func TestBookmarksDoNotChangeWhatIsRead(t *testing.T) {
	f := folder(t.TempDir())
	writeMixedLog(f.Dir, 2<<20, 0)
	readCounted(t, f, Query{From: math.MaxInt32, Limit: 1}, streamBoth)
	var marks []bookmark
	for _, ofFile := range f.bookmarks.files {
		marks = append(marks, ofFile...)
	}
	if len(marks) < 10 {
		t.Fatalf("got %d bookmarks, want at least 10", len(marks))
	}
	wantSamePieces(t, f, marks)

	t.Log("the file is shorter, like a copy that arrives again")
	if err := os.Truncate(logPath(filepath.Join(f.Dir, "x1"), 0), 1<<20); err != nil {
		t.Fatal(err)
	}
	wantSamePieces(t, f, marks)

	t.Log("another log has the same name")
	writeMixedLog(f.Dir, 2<<20, 1e9)
	wantSamePieces(t, f, marks)
}

func TestBookmarksAreBounded(t *testing.T) {
	var b bookmarks
	for i := range maxBookmarks + 1 {
		b.add(fileID{seq: uint64(i)}, bookmark{})
	}
	if len(b.files) > maxBookmarks {
		t.Errorf("got bookmarks of %d files, want at most %d", len(b.files), maxBookmarks)
	}
}
