//go:build bench && linux

package bench

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"lanjobs/task/spec/jobfile"
)

// TestJobList prints the table of `make bench-jobs`. The survey's jobs share two specs, which would make a search too easy.
func TestJobList(t *testing.T) {
	const jobs, rounds, limit = 10_000, 5, 200 * time.Millisecond
	needAll(t, "bash", "curl")
	if !isolated(t) {
		return
	}
	b := newBench(t)
	n := newSurveyNode(b, "jobs")
	flags := n.Flags
	n.restart(append(slices.Clip(flags), "--noop-runner"))
	specs := make([]json.RawMessage, jobs)
	for i := range specs {
		specs[i] = b.variedSpec(i)
	}
	b.submitEach(n.benchNode, jobs, func(i int) json.RawMessage { return specs[i] })
	n.restart(flags)
	n.script(startGuard, 0, "said")

	fmt.Printf("`make bench-jobs` on %s.\nThe page Jobs with %d different jobs, through `lanjobs ui`, with the start of bash and curl:\n", machine(), jobs)
	printHead("search", "median, ms", "slowest, ms", "CPU of the servers, ms")
	for _, c := range []struct{ search, want string }{
		{"", "archive-"}, {"convert", "Holiday-"}, {"holiday-9000.mov", "Holiday-9000"}, {"title=summer", "Holiday-"},
		{".tar", "archive-"}, {"nothing", "No such job"},
	} {
		var times []time.Duration
		before := n.serversCPU()
		for range rounds {
			times = append(times, n.script("page 'jobs?q="+url.QueryEscape(c.search)+"'", 0, "page").wall)
		}
		cpu := (n.serversCPU() - before) / rounds
		slices.Sort(times)
		median := times[rounds/2]
		fmt.Printf("| %q | %d | %d | %d |\n", c.search, median.Milliseconds(), slices.Max(times).Milliseconds(), cpu.Milliseconds())
		page, err := os.ReadFile(filepath.Join(n.dir, "0", "page"))
		b.check(err)
		if isRight := strings.Contains(string(page), c.want); median > limit || !isRight {
			t.Errorf("the search for %q takes %s, want at most %s; the page has %q: %t", c.search, median, limit, c.want, isRight)
		}
	}
}

// variedSpec returns a command for an odd number, and otherwise a job file with values and a file.
func (b *bench) variedSpec(number int) json.RawMessage {
	if number%2 == 1 {
		return b.spec(fmt.Sprintf("name: gzip\ncommand: [gzip, -k, -9, /data/archive-%d.tar]\n", number))
	}
	input := fmt.Sprintf("Holiday-%d.mov", number)
	folder := fstest.MapFS{input: {Data: []byte("video"), Mode: 0o644}}
	const params = "{input: {type: file}, title: {}, crf: {type: number, default: 23}, api_token: {}}"
	return b.specWith("name: convert\nparams: "+params+"\nrun: convert\n", jobfile.Options{
		Dir:    "/",
		FS:     func(string) fs.FS { return folder },
		Values: map[string]string{"input": input, "title": fmt.Sprint("Summer in Norway, part ", number), "api_token": "hunter2"},
	})
}
