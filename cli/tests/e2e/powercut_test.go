//go:build e2e && linux

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// A power cut drops all that was not synced. Each small task that has succeeded must still have its result on its own disk and on another.
// The disks are read before their nodes start, so that no repair can hide a loss.
func TestNetSmallResultsSurvivePowerCuts(t *testing.T) {
	const tasks, beforeCut = 200, 60
	t.Parallel()
	l, w := harness.LAN(t)
	keeper, worker, third := w.Computer("keeper"), w.Computer("worker"), w.Computer("third")
	all := []*harness.Computer{worker, keeper, third}
	for _, c := range all {
		c.Boot(time.Hour)
	}
	l.Start()
	for i := range tasks {
		l.Write(filepath.Join(l.Dir, fmt.Sprint(i, ".txt")), strings.Repeat(fmt.Sprintln(i/2), 500)) // two tasks have the same result
	}
	for round, victims := range [][]*harness.Computer{{worker}, {keeper}, all} {
		job := fmt.Sprintf(`name: cut
shards: {files: ["*.txt"]}
run: '{ echo %d; cat "$LANJOBS_ITEM"; } > "$LANJOBS_ITEM.out"'
results: ["*.out"]
placement: {require: [node=worker]}`, round)
		id := l.Must(keeper.Member, "submit", "-q", l.JobFile(fmt.Sprint("cut", round), job)) // the copies go to the job's home
		l.WaitFor(time.Minute, "some tasks have succeeded", func() bool { return len(recordedResults(l, third, id)) >= beforeCut })

		intact := map[*harness.Computer]map[task.Sum]bool{}
		for _, c := range victims {
			c.LosePower()
		}
		for _, c := range victims {
			c.LoseUnsynced()
			c.Boot(time.Minute)
			intact[c] = intactFiles(c)
		}
		for _, c := range victims[1:] { // the first stays off, so that no later result can be on its disk
			c.Restart()
		}
		results := recordedResults(l, third, id)
		for _, c := range all {
			if !slices.Contains(victims, c) {
				intact[c] = intactFiles(c)
			}
		}
		isSafe := func(r apitype.ResultView) bool {
			return intact[worker][r.Sum] && (intact[keeper][r.Sum] || intact[third][r.Sum])
		}
		if lost := slices.DeleteFunc(slices.Clone(results), isSafe); len(lost) > 0 || len(results) < beforeCut {
			t.Fatalf("cut %d: %d of %d recorded results lack one of their two copies, want none of at least %d", round, len(lost), len(results), beforeCut)
		}
		t.Logf("cut %d: %d results were recorded", round, len(results))

		victims[0].Restart()
		l.Ends(third.Member, id, task.JobSucceeded, time.Minute)
		l.Whole(time.Minute)
	}
}

// recordedResults returns the results of a job's tasks that have succeeded. It waits while the cluster has no leader.
func recordedResults(l *harness.Lab, asked *harness.Computer, job string) []apitype.ResultView {
	var list apitype.List[apitype.ResultView]
	request := harness.Request{Method: http.MethodGet, Path: "jobs/" + job + "/results?consistency=leader"} // a member's own copy may lag
	l.WaitFor(time.Minute, "the cluster lists the results", func() bool {
		status, body := asked.Send(l.T.Context(), request, 10*time.Second)
		return status == http.StatusOK && json.Unmarshal(body, &list) == nil
	})
	return list.Items
}

// intactFiles returns the files in a computer's store that have the checksum of their name.
func intactFiles(c *harness.Computer) map[task.Sum]bool {
	dir := filepath.Join(c.Dir, "files")
	entries, err := os.ReadDir(dir)
	c.Check(err)
	intact := map[task.Sum]bool{}
	for _, e := range entries {
		content, err := os.ReadFile(filepath.Join(dir, e.Name()))
		sum := task.Sum(e.Name())
		intact[sum] = err == nil && filestore.SumOfText(string(content)) == sum
	}
	return intact
}
