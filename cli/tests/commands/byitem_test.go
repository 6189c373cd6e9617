package commands

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/apitest"
)

// machineWithItems has the job ocr, whose stage main has a running task for each item.
func machineWithItems(t *testing.T) *fakeMachine {
	items := []string{"old/page03.png", "scans/page03.png", "scans/page04.png", "src/deploy", "300", "main/a.png", "C#.txt", "/abs/b.png"}
	b := newFakeMachine(t)
	j := b.api.add(task.Spec{Name: "ocr", Stages: []task.StageSpec{{Name: "main", Shards: len(items), Items: items}}})
	j.shards = nil
	for shard, item := range items {
		j.shards = append(j.shards, apitype.ShardView{Stage: "main", Shard: shard, Item: item, State: task.ShardRunning.String()})
	}
	b.api.Handle(apitype.CancelShards, func(r *http.Request) (apitype.CancelledShards, error) {
		named := apitest.BodyOf(apitype.CancelShards, r).Shards
		if named[0].Last >= len(items) {
			return apitype.CancelledShards{}, task.NewProblem(task.ErrNotFound, "it does not exist", "")
		}
		return apitype.CancelledShards{Job: j.view.ID, Name: "ocr", Stage: "main", Stopping: named, KeepsFiles: true}, nil
	})
	return b
}

func TestAnItemNamesItsTask(t *testing.T) {
	for operand, number := range map[string]string{
		"ocr/scans/page03.png": "1",
		"ocr/page04.png":       "2",
		"ocr/main/page04.png":  "2",
		"ocr/src/deploy":       "3",
		"ocr/main/deploy":      "3",
		"ocr/main/main/a.png":  "5",
		"ocr/C#.txt":           "6",
		"ocr//abs/b.png":       "7",
	} {
		b := machineWithItems(t)
		b.expect(exit.Done, "cancel", operand)
		b.wants(operand, b.out.String(), "j000001/main/"+number+" is stopping")
	}
}

func TestHintsKeepTheItemThatWasTyped(t *testing.T) {
	b := machineWithItems(t)
	b.expect(exit.Done, "cancel", "ocr/page04.png")
	b.wants("stderr", b.err.String(), "lanjobs get j000001/page04.png --failed")
}

func TestOnlyReadingTakesAFileNameThatCouldBeAStage(t *testing.T) {
	b := machineWithItems(t)
	b.expect(exit.Done, "show", "ocr/deploy", "-o", "name")
	b.wants("stdout", b.out.String(), "j000001/main/3")
}

func TestAnUnclearItemStopsAndRepeatsNothing(t *testing.T) {
	for _, c := range []struct {
		command, operand string
		code             int
		says             string
	}{
		{"cancel", "ocr/page03.png", exit.BadUsage, "j000001/main/1 (scans/page03.png)"},
		{"retry", "ocr/page03.png", exit.BadUsage, "j000001/main/0 (old/page03.png)"},
		{"cancel", "ocr/page99.png", exit.BadUsage, `no stage or item "page99.png"`},
		{"retry", "ocr/page99.png", exit.NotFound, `no stage or item "page99.png"`},
		{"retry", "ocr/main/page99.png", exit.BadUsage, `no item "page99.png"`},
		{"cancel", "ocr/deploy", exit.BadUsage, "j000001/main/deploy"},
		{"retry", "ocr/deploy", exit.NotFound, "j000001/main/deploy"},
		{"cancel", "ocr/300", exit.NotFound, "does not exist"},
		{"cancel", "ocr/page04.png#1", exit.BadUsage, "single attempt"},
	} {
		b := machineWithItems(t)
		b.expect(c.code, c.command, c.operand)
		b.wants(c.command+" "+c.operand, b.err.String(), c.says)
		changes := func(r apitest.Request) bool { return r.Method != "GET" && !strings.Contains(r.Query, "dry_run=1") }
		if i := slices.IndexFunc(b.api.Requests, changes); i >= 0 {
			t.Errorf("%s %s has sent %+v, want no change", c.command, c.operand, b.api.Requests[i])
		}
	}
}

func TestUnknownItemNamesTheEarlierJobThatHasIt(t *testing.T) {
	b := machineWithItems(t)
	b.api.add(task.Spec{Name: "ocr", Stages: []task.StageSpec{{Name: "main", Shards: 1, Items: []string{"new.png"}}}})
	b.expect(exit.NotFound, "retry", "ocr/page04.png")
	b.wants("stderr", b.err.String(), "j000001/page04.png")
	b.expect(exit.NotFound, "retry", "ocr/page99.png")
	b.wants("stderr", b.err.String(), "lanjobs ls --name ocr")
}

func TestAtLeastForAllStagesNamesTheStageThatFits(t *testing.T) {
	const album = "name: album\nstages:\n  - {name: thumb, shards: 4, run: make}\n  - {name: sheet, run: join}\n"
	b := newUpdateMachine(t, "submit job.yaml", "job.yaml", album)
	b.expect(exit.BadUsage, "retry", "album", "--update", "--set", "success.at_least=3")
	b.wants("stderr", b.err.String(), "--set stages.thumb.success.at_least=3")
}
