package remake

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/client"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/text/paste"
)

// node has a job whose only stage, main, is in one state. Its shards 1 and 7 have failed, and 4 was cancelled.
type node struct{ stageState string }

func (n node) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if !strings.HasSuffix(r.URL.Path, "/shards") {
		err := json.NewEncoder(w).Encode(apitype.JobView{Stages: []apitype.StageView{{Name: "main", State: n.stageState}}})
		return w.Result(), err
	}
	wanted := strings.Split(r.URL.Query().Get("state"), ",")
	shards := []apitype.ShardView{{Shard: 1, State: "failed"}, {Shard: 4, State: "cancelled"}, {Shard: 7, State: "failed"}}
	shards = slices.DeleteFunc(shards, func(v apitype.ShardView) bool { return !slices.Contains(wanted, v.State) })
	err := json.NewEncoder(w).Encode(apitype.List[apitype.ShardView]{Items: shards})
	return w.Result(), err
}

// shardsFrom returns count shards in a row.
func shardsFrom(first, count int) (shards []int) {
	for i := range count {
		shards = append(shards, first+i)
	}
	return shards
}

func TestHint(t *testing.T) {
	for _, c := range []struct {
		name       string
		stageState string
		lost       []int
		selected   []task.Range
		retried    string
		added      string
	}{
		{name: "a failed stage", stageState: "failed", lost: []int{3, 2, 3}, retried: "1-4,7", added: "1,4,7"},
		{name: "a cancelled stage", stageState: "cancelled", lost: []int{2}, retried: "1-2,4,7", added: "1,4,7"},
		{name: "a stage that tolerates failures", stageState: "succeeded", lost: []int{2}, retried: "2"},
		{name: "some tasks", stageState: "failed", lost: []int{2}, selected: []task.Range{{First: 2, Last: 4}}, retried: "2,4", added: "4"},
		{name: "room for one more", stageState: "failed", lost: shardsFrom(10, 499), retried: "1,10-508", added: "1"},
		{name: "more than the limit", stageState: "failed", lost: shardsFrom(10, 600), retried: "10-509"},
	} {
		t.Run(c.name, func(t *testing.T) {
			retry := Retry{Job: "j1", Stage: "main", Lost: c.lost, Selected: c.selected}
			hint := retry.Hint(t.Context(), &client.Client{Conn: node{c.stageState}, Clock: sysclock.New()})
			command, added, _ := strings.Cut(hint, "\nThat also retries tasks that have not succeeded: main/")
			if want := paste.Command("lanjobs retry %s --all", "j1/main/"+c.retried); !strings.HasSuffix(command, want) {
				t.Errorf("the hint is %q, want %q", hint, want)
			}
			if strings.TrimSuffix(added, ".") != c.added {
				t.Errorf("the hint is %q, want it to name the added tasks %q", hint, c.added)
			}
		})
	}
}
