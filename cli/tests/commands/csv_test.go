package commands

import (
	"net/http"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// sweep adds a finished job whose stage fit has two rows. answers are their logs; a row without one has lost it.
func sweep(b *fakeMachine, answers ...string) {
	j := b.api.add(task.Spec{Name: "sweep"})
	j.view.State = task.JobSucceeded
	one, two := apitype.Counts{Total: 1}, apitype.Counts{Total: 2}
	j.view.Stages = []apitype.StageView{{Name: "fit", Shards: two}, {Name: "plot", Shards: one}, {Name: "tidy", Shards: two, Cleanup: true}}
	list := apitype.ItemList{Columns: []string{"lr"}}
	for i, item := range []string{"0.1", "0.2"} {
		shard := apitype.ShardView{Stage: "fit", Shard: i, State: "succeeded", Attempt: 1, History: []apitype.AttemptView{{Attempt: 1, Fence: task.Fence(i + 1)}}}
		j.shards = append(j.shards, shard)
		list.Items = append(list.Items, apitype.ShardItems{ShardView: shard, Rows: []apitype.ItemView{{Item: item, State: shard.State}}})
	}
	j.fences = []string{"fit/0/1", "fit/1/1"}
	for i, answer := range answers {
		j.logs[j.fences[i]] = answer
	}
	b.api.Reply(apitype.ListItems, func(r *http.Request) apitype.ItemList {
		if r.URL.Query().Get("stage") != "fit" {
			return apitype.ItemList{}
		}
		return list
	})
}

func TestShowPrintsTheTableOfTheList(t *testing.T) {
	b := newFakeMachine(t)
	sweep(b, `{"loss": -1}`, `{"loss": 2}`)
	b.expect(exit.Done, "show", "sweep", "-o", "csv")
	rows := strings.Split(b.out.String(), "\r\n")
	if len(rows) != 4 || !strings.HasPrefix(rows[0], `"lr",`) || !strings.HasSuffix(rows[1], `"fit/0",-1`) {
		t.Errorf("the rows are %q", rows)
	}
	b.wants("stderr", b.err.String(), "/plot -o csv")
}

func TestATableThatLacksAnAnswerIsPrintedButFails(t *testing.T) {
	b := newFakeMachine(t)
	sweep(b, `{"loss": -1}`)
	b.expect(exit.Bad, "show", "sweep", "-o", "csv", "-q")
	b.wants("stdout", b.out.String(), `"fit/0",-1`)
	b.wants("stdout", b.out.String(), "This output is incomplete")
	b.wants("stderr", b.err.String(), "in row 2")
}

func TestATableWithAnUnfinishedRowIsPrintedButFails(t *testing.T) {
	b := newFakeMachine(t)
	sweep(b, `{"loss": -1}`, `{"loss": 2}`)
	shards := b.api.jobs[0].shards
	b.api.Reply(apitype.ListItems, func(*http.Request) apitype.ItemList {
		return apitype.ItemList{Items: task.Map(shards, func(v apitype.ShardView) apitype.ShardItems {
			return apitype.ShardItems{ShardView: v, Rows: []apitype.ItemView{{Item: "x", State: v.State}}}
		})}
	})
	for state, code := range map[string]int{"running": exit.Bad, "pending": exit.Bad, "failed": exit.Done, "succeeded": exit.Done} {
		shards[1].State = state
		b.expect(code, "show", "sweep", "-o", "csv", "-q")
		b.wants("stdout", b.out.String(), `"fit/0",-1`)
	}
}

func TestCSVIsRefusedWhereThereIsNoTable(t *testing.T) {
	b := newFakeMachine(t)
	sweep(b)
	for line, want := range map[string]string{
		"show -o csv sweep --watch":      "--watch",
		"show -o csv sweep --attempts":   "--attempts",
		"show -o csv sweep/fit/0#1":      "newest attempt",
		"ls -o csv":                      "lanjobs show JOB -o csv",
		"logs -o csv sweep":              "lanjobs show JOB -o csv",
		"run -o csv --detach -- ls":      "--detach",
		"run -o csv --schedule 5m -- ls": "--schedule",
	} {
		b.expect(exit.BadUsage, strings.Fields(line)...)
		b.wants("stderr", b.err.String(), want)
	}
}
