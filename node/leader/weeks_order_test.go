package leader

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

var update = flag.Bool("update", false, "write the golden files anew")

// Scripts rely on the order in which one person's tasks of one priority start, and on the order in a lock. A difference from the golden
// files is a breaking change.
func TestOrderOfStartsStays(t *testing.T) {
	anna := threePeople[:1]
	usual := []int{50}
	unlimited := []string{task.DefaultQueue}
	withoutGPUs := []jobShape{singleTask, taskList, pipeline}
	withGPUs := []jobShape{singleTask, taskList, pipeline, training, training}
	for name, mix := range map[string]jobMix{
		"one-person-stages":      {anna, usual, unlimited, withoutGPUs},
		"one-person-queues":      {anna, usual, mixedQueues, withoutGPUs},
		"one-person-gpus":        {anna, usual, unlimited, withGPUs},
		"one-person-gpus-queues": {anna, usual, mixedQueues, withGPUs},
		"lock":                   {threePeople, usual, []string{clusterLock}, withoutGPUs},
		"lock-backups":           {threePeople, usual, []string{clusterLock}, []jobShape{backup}},
		"lock-gpus":              {threePeople, usual, []string{clusterLock}, withGPUs},
		"lock-priorities":        {threePeople, []int{0, 50, 100}, []string{clusterLock}, withoutGPUs},
		"machine-lock":           {threePeople, usual, []string{machineLock}, withoutGPUs},
		"machine-lock-gpus":      {threePeople, usual, []string{machineLock}, withGPUs},
	} {
		t.Run(name, func(t *testing.T) {
			var lines []string
			for seed, sizes := range [][]machineSize{oneSlot, oneMachine, fourMachines} {
				lines = append(lines, fmt.Sprintf("# JOB/STAGE/SHARD@MACHINE on %+v", sizes))
				for row := range slices.Chunk(orderOfStarts(t, sizes, mix, uint64(seed)), 8) {
					lines = append(lines, strings.Join(row, " "))
				}
			}
			mustMatchGolden(t, filepath.Join("testdata", "order", name+".txt"), strings.Join(lines, "\n")+"\n")
		})
	}
}

func orderOfStarts(t *testing.T, sizes []machineSize, mix jobMix, seed uint64) []string {
	r := rand.New(rand.NewPCG(seed, 0))
	c := newSimCluster(t, sizes)
	for range 8 {
		c.tick()
		mix.submit(c, r, 1)
		mix.submit(c, r, 1+r.IntN(2))
		c.reportAll(r)
	}
	c.elect(c.machines[len(sizes)-1].info.ID)
	c.finishJobs(r)
	return c.oracle.starts
}

func mustMatchGolden(t *testing.T, path, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	gotLines := strings.SplitAfter(got, "\n")
	for i, line := range strings.SplitAfter(string(want), "\n") {
		if gotLines[i] != line {
			t.Fatalf("%s:%d:\n got %q\nwant %q", path, i+1, gotLines[i], line)
		}
	}
}
