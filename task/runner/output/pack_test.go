package output

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// shortLog returns the log of a task that has printed a text.
func shortLog(t *testing.T, text string) []byte {
	w := NewWriter(t.TempDir(), "x1", &handClock{}, granted)
	w.ReturnsShort = true
	w.Append(StreamOut, []byte(text))
	return w.Close()
}

// addShort stores a short log for each fence, in which the task has printed that fence.
func addShort(t *testing.T, f *Folder, fences ...task.Fence) {
	t.Helper()
	for _, fence := range fences {
		f.Add(fence.Execution(), shortLog(t, fmt.Sprintf("of %d\n", fence)))
	}
	if err := f.Flush(); err != nil {
		t.Fatal(err)
	}
}

// readable returns those of the fences whose short logs a restarted node reads. It fails if one has another text.
func readable(t *testing.T, dir string, fences ...task.Fence) []task.Fence {
	t.Helper()
	return slices.DeleteFunc(fences, func(fence task.Fence) bool {
		p, err := folder(dir).Read(Query{Execution: fence.Execution()})
		if !errors.Is(err, task.ErrNotFound) && (string(p.Data) != fmt.Sprintf("of %d\n", fence) || !p.Ended) {
			t.Errorf("fence %d: %+v, %v", fence, p, err)
		}
		return err != nil
	})
}

func filesIn(dir string) []string {
	entries, _ := os.ReadDir(dir)
	return task.Map(entries, os.DirEntry.Name)
}

// No reader can tell whether a log is in a pack.
func TestLogReadsTheSameWhereverItIs(t *testing.T) {
	tier.Slow(t)
	packed := 0
	for seed := range uint64(200) {
		random, clock := rand.New(rand.NewPCG(seed, 0)), &handClock{}
		plain, short := folder(t.TempDir()), folder(t.TempDir())
		writers := []*Writer{NewWriter(plain.Dir, "x1", clock, granted), NewWriter(short.Dir, "x1", clock, granted)}
		writers[1].ReturnsShort = true
		for range random.IntN(6) {
			text, stream, stale := strings.Repeat("ab\nc", random.IntN(500)), StreamOut+Stream(random.IntN(2)), random.IntN(8) == 0
			clock.boot = clock.boot.Add(time.Duration(random.IntN(200)) * time.Millisecond)
			for _, w := range writers {
				if w.Append(stream, []byte(text)); stale {
					w.FlushStale()
				}
			}
		}
		writers[0].Close()
		if log := writers[1].Close(); log != nil {
			if packed++; len(log) > MaxShortLog || len(filesIn(short.Dir)) > 0 {
				t.Fatalf("seed %d: %d bytes beside the files %q", seed, len(log), filesIn(short.Dir))
			}
			short.Add("x1", log)
		}
		want := allReadings(plain)
		before, err := allReadings(short), short.Flush()
		if after := allReadings(folder(short.Dir)); err != nil || !reflect.DeepEqual(before, want) || !reflect.DeepEqual(after, want) {
			t.Fatalf("seed %d: %v\n%.500q\n%.500q\nwant\n%.500q", seed, err, before, after, want)
		}
	}
	if packed < 50 || packed > 150 {
		t.Errorf("%d of 200 logs were short", packed)
	}
}

func allReadings(f *Folder) []string {
	out := []string{f.Tail("x1", 100), fmt.Sprint(f.Next("x1", Copied{Offset: 50}, 1000))}
	for _, q := range []Query{{}, {Stream: "stderr", From: 7}, {Stream: "stdout", Limit: 9}, {Tail: 2}, {Times: "Z"}, {Find: "CA", Limit: 3}} {
		q.Execution = "x1"
		out = append(out, fmt.Sprint(f.Read(q)))
	}
	return out
}

// The bytes are what level 6 writes. Never change them.
func TestPackKeepsItsReleasedForm(t *testing.T) {
	const released = "74e490ad000000000000012c0000003c4c4a4c310000000000000000000000000000000000000000000000000000000000000000000001a298790e0001076f66203330300a04809ce4c3a934"
	f := folder(t.TempDir())
	addShort(t, f, 300)
	if data, err := os.ReadFile(filepath.Join(f.Dir, "short-x74.pack")); hex.EncodeToString(data) != released {
		t.Errorf("%x, %v in %q", data, err, filesIn(f.Dir))
	}
}

// Another machine can name any fence for a copy.
func TestPackOfTheHighestFence(t *testing.T) {
	f := folder(t.TempDir())
	addShort(t, f, 1, math.MaxUint64)
	if got := readable(t, f.Dir, 1, math.MaxUint64); len(got) != 2 {
		t.Errorf("%v are stored", got)
	}
}

// A power cut can leave a part of an entry, or zeros in its place. The logs before it stay, and new ones can follow.
func TestPackWithADamagedEnd(t *testing.T) {
	f := folder(t.TempDir())
	addShort(t, f, 1, 2)
	path := packPath(f.Dir, 0)
	whole, _ := os.ReadFile(path)
	for end := len(whole) / 2; end < len(whole)-1; end++ {
		for _, rest := range [][]byte{nil, make([]byte, 4096)} {
			if err := os.WriteFile(path, append(whole[:end:end], rest...), 0o600); err != nil {
				t.Fatal(err)
			}
			addShort(t, folder(f.Dir), 3)
			if got := readable(t, f.Dir, 1, 2, 3); !slices.Equal(got, []task.Fence{1, 3}) {
				t.Fatalf("cut at %d of %d, before %d zeros: %v are left", end, len(whole), len(rest), got)
			}
		}
	}
}

func TestRefusedShortLogsWaitInMemory(t *testing.T) {
	f := folder(filepath.Join(t.TempDir(), "missing"))
	const newest = maxRefused + 1
	for fence := task.Fence(1); fence <= newest; fence++ {
		f.Add(fence.Execution(), shortLog(t, fmt.Sprintf("of %d\n", fence)))
	}
	if f.Flush() == nil {
		t.Fatal("the logs were written into a folder that does not exist")
	}
	if p, err := f.Read(Query{Execution: "x2"}); string(p.Data) != "of 2\n" || !p.Ended {
		t.Errorf("%+v, %v", p, err)
	}
	_ = f.Prune(func(all []task.Fence) ([]task.Fence, error) { return all[1:2], nil }) // it reports the refusal too
	if err := errors.Join(os.Mkdir(f.Dir, 0o700), f.Flush()); err != nil {
		t.Fatal(err)
	}
	if got := readable(t, f.Dir, 1, 2, 3, newest); !slices.Equal(got, []task.Fence{2, newest}) {
		t.Errorf("%v are stored; the oldest had no room, and 3 was removed", got)
	}
}

func TestPackGoesOnAfterItsFileWasRemoved(t *testing.T) {
	f := folder(t.TempDir())
	addShort(t, f, 1, 2)
	if err := RemoveOldest(f.Dir, 0, func(task.ExecutionID) bool { return false }); err != nil {
		t.Fatal(err)
	}
	addShort(t, f, 3)
	if got := readable(t, f.Dir, 1, 2, 3); !slices.Equal(got, []task.Fence{3}) {
		t.Errorf("%v are left", got)
	}
}

func TestPruneLeavesNothingOfTheChosenLogs(t *testing.T) {
	f := folder(t.TempDir())
	addShort(t, f, 1, 2, 255, 256, 1000, 2000, 3000, 4000)
	f.Add(task.Fence(3).Execution(), shortLog(t, "of 3\n"))
	for _, x := range []task.ExecutionID{"x4", "x5", SetupPrefix + "x2"} {
		w := NewWriter(f.Dir, x, &handClock{}, granted)
		w.Append(StreamOut, []byte("of "+x[len(x)-1:]+"\n"))
		w.Close()
	}
	var asked []task.Fence
	err := f.Prune(func(fences []task.Fence) ([]task.Fence, error) {
		asked = append(asked, fences...)
		return []task.Fence{2, 3, 4, 256}, nil
	})
	if want := []task.Fence{1, 2, 3, 4, 5, 255, 256, 1000, 2000, 3000, 4000}; err != nil || !slices.Equal(asked, want) {
		t.Fatalf("asked about %v: %v", asked, err)
	}
	if got := readable(t, f.Dir, asked...); !slices.Equal(got, []task.Fence{1, 5, 255, 1000, 2000, 3000, 4000}) || len(filesIn(f.Dir)) != 6 {
		t.Errorf("%v are left in %q", got, filesIn(f.Dir))
	}
	if data, _ := os.ReadFile(packPath(f.Dir, 0)); bytes.Count(data, []byte("of ")) != 2 {
		t.Errorf("the pack has %q", data)
	}
}

func TestWhichCopiesGoIntoAPack(t *testing.T) {
	log := shortLog(t, "of 1\n")
	for name, c := range map[string]struct {
		data []byte
		file string
	}{
		"a whole short log": {log, "short-x0.pack"},
		"silence":           {Silence("x1").Data, "short-x0.pack"},
		"without its end":   {log[:logHeader+7], "x1.0"},
	} {
		f := folder(t.TempDir())
		for range 2 {
			sizes, err := f.Store([]task.LogPart{{Execution: "x1", Data: c.data, Last: true}})
			if err != nil || sizes[0] != int64(len(c.data)) || !slices.Equal(filesIn(f.Dir), []string{c.file}) {
				t.Errorf("%s: %v, %v in %q", name, sizes, err, filesIn(f.Dir))
			}
		}
	}
}

// A late repeat of an earlier part leaves a short copy whole. Another log with the same fence replaces it.
func TestLaterPartsOfAShortCopy(t *testing.T) {
	dir, log, other := t.TempDir(), shortLog(t, "first\n"), shortLog(t, "other\n")
	for _, step := range []struct {
		data  []byte
		want  string
		ended bool
	}{{log, "first\n", true}, {log[:logHeader+3], "first\n", true}, {other, "other\n", true}, {log[:logHeader+8], "first\n", false}} {
		_, err := storeOne(dir, task.LogPart{Execution: "x1", Data: step.data})
		if p, _ := folder(dir).Read(Query{Execution: "x1"}); err != nil || string(p.Data) != step.want || p.Ended != step.ended {
			t.Errorf("after %q: %+v, %v", step.data[logHeader:], p, err)
		}
	}
}
