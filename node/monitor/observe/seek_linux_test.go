package observe

import (
	"fmt"
	"os"
	"testing"
	"time"

	"lanjobs/task"
)

// bytesRead returns how many bytes this process reads during a call.
func bytesRead(t *testing.T, call func()) int {
	t.Helper()
	soFar := func() (n int) {
		text, err := os.ReadFile("/proc/self/io")
		if err == nil {
			_, err = fmt.Sscanf(string(text), "rchar: %d", &n)
		}
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	before := soFar()
	call()
	return soFar() - before
}

func TestPollsDoNotRereadOldEvents(t *testing.T) {
	const last, most = 20_000, 128 << 10
	b := newAuditFolder(t)
	b.append(grants(1, last))
	quiet := Filter{Job: "j8", After: Position{5, 0}}
	b.wantPositions(quiet, "")
	end := time.UnixMilli(entry(last, task.EventLeaseGrant)[0].Wall)
	b.wantPositions(Filter{Since: end.Add(time.Hour)}, "")
	for _, c := range []struct {
		name string
		f    Filter
		want string
	}{
		{"after a recent event", Filter{After: Position{last, 0}}, "20000.1"},
		{"of a new job", Filter{Job: "j7", Oldest: last}, "20000.0 20000.1"},
		{"a page in the middle", Filter{From: last / 2, Limit: 1}, "10000.0"},
		{"since a recent time", Filter{Since: end}, "20000.0 20000.1"},
		{"of a quiet job, again", quiet, ""},
	} {
		if n := bytesRead(t, func() { b.wantPositions(c.f, c.want) }); n > most {
			t.Errorf("%s: read %d bytes, want at most %d", c.name, n, most)
		}
	}
	b.Append([]task.Event{{Index: last + 1, Kind: task.EventLeaseGrant, Job: "j8"}})
	b.wantPositions(quiet, "20001.0")
	b.wantPositions(quiet, "20001.0")
}
