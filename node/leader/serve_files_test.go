package leader

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// jobWithResults returns a job whose first stage has succeeded, each shard with one named result. The second stage has a shard for each
// result, and the third gets them all.
func jobWithResults(t testing.TB, names ...string) *fsm.Job {
	s := fsm.New()
	apply := func(c fsm.Command) fsm.Result {
		r, _ := s.ApplyEntry(s.Index+1, &fsm.Entry{Commands: []fsm.Command{c}})
		if r[0].Err != nil {
			t.Fatal(r[0].Err)
		}
		return r[0]
	}
	stages := []task.StageSpec{{Name: "split", Shards: len(names), Results: []string{"*"}},
		{Name: "each", Needs: []string{"split"}, ShardsFrom: "split"}, {Name: "all", Needs: []string{"split"}, Shards: 1, FilesFrom: "split"}}
	for i := range stages {
		stages[i].When, stages[i].Lease, stages[i].Retry = task.WhenSuccess, task.DefaultLease(task.DefaultTTL), task.DefaultRetry()
	}
	spec, _ := json.Marshal(task.Spec{Stages: stages})
	apply(&fsm.RegisterNode{Info: task.NodeInfo{ID: "a", Slots: 1, Level: fsm.Level}, Incarnation: 1})
	apply(&fsm.SubmitJob{Job: "j", RequestID: "r", Spec: spec})
	for k, name := range names {
		fence := apply(&fsm.Grant{Node: "a", Incarnation: 1, Job: "j", Shards: []int{k}}).Fences[0]
		files := []task.File{{Name: name, Sum: task.Sum(strings.Repeat("1", 64))}}
		apply(&fsm.PutResults{Ref: task.ShardRef{Job: "j", Shard: k}, Fence: fence, Files: files, Final: true, Keepers: []task.NodeID{task.NodeID(fmt.Sprint("n", k))}})
		apply(&fsm.Report{Node: "a", Ended: []task.Report{{Job: "j", Shard: k, Fence: fence, Outcome: task.Outcome{End: task.EndExited}}}})
	}
	return s.Jobs.Get("j")
}

func TestAnInputComesFromTheLastShardThatLeftIt(t *testing.T) {
	j, a, b := jobWithResults(t, "b", "a", "b"), "a j/split/1 [n1]", "b j/split/2 [n2]"
	check := func(inputs []transport.FileInput, want ...string) {
		t.Helper()
		got := task.Map(inputs, func(in transport.FileInput) string { return fmt.Sprint(in.File.Name, " ", in.Shard, " ", in.Keepers) })
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	check(inputsOf(j, 1, 0, nil), a)
	check(inputsOf(j, 1, 0, new(int64(1))), b)
	check(inputsOf(j, 1, 0, new(int64(2))))
	check(inputsOf(j, 2, 0, nil), a, b)
}

func TestAShardGetsOnlyTheFilesOfItsItems(t *testing.T) {
	for _, c := range []struct {
		size    int
		command string
		item    *int64
		want    string
	}{
		{0, "x", nil, "[a ref]"},
		{2, "${" + task.ItemsVar + "}", nil, "[a b ref]"},
		{2, "x", nil, "[]"},
		{2, "x", new(int64(1)), "[b ref]"},
	} {
		st := task.StageSpec{Name: "main", Items: []string{"1", "2", "3"}, Size: c.size, Command: []string{c.command},
			When: task.WhenSuccess, Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry()}
		st.Shards = st.ShardsFor(len(st.Items))
		st.OwnFiles = task.OwnFiles{Files: []task.File{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "ref"}}, Patterns: []task.OwnPattern{
			{Matches: [][]int{{0}, {1}, {2}}, MatchOf: []int{0, 1, 2}}, {Matches: [][]int{{3}}, MatchOf: []int{0, 0, 0}}}}
		spec, _ := json.Marshal(task.Spec{Home: task.Home{Node: "a", Offer: task.Sum(strings.Repeat("1", 64))}, Stages: []task.StageSpec{st}})
		s := fsm.New()
		results, _ := s.ApplyEntry(1, &fsm.Entry{Commands: []fsm.Command{
			&fsm.RegisterNode{Info: task.NodeInfo{ID: "a", Slots: 1, Level: fsm.Level}, Incarnation: 1}, &fsm.SubmitJob{Job: "j", RequestID: "r", Spec: spec}}})
		if results[1].Err != nil {
			t.Fatal(results[1].Err)
		}
		names := task.Map(inputsOf(s.Jobs.Get("j"), 0, 0, c.item), func(in transport.FileInput) string { return in.Name })
		if fmt.Sprint(names) != c.want {
			t.Errorf("%+v: got %v", c, names)
		}
	}
}

func BenchmarkInputsOfOneShard(b *testing.B) {
	var names []string
	for i := range task.MaxFiles {
		names = append(names, fmt.Sprint(i))
	}
	j := jobWithResults(b, names...)
	for b.Loop() {
		inputsOf(j, 1, 0, nil)
	}
}

func TestOnlyWhatAllShardsGetIsCommon(t *testing.T) {
	j := jobWithResults(t, "a", "b")
	if names, _ := commonNames(j, 2, 0); !slices.Equal(names, []string{"a", "b"}) {
		t.Errorf("the stage with files.from has %q", names)
	}
	j.Spec.Files = []task.File{{Name: "a", Data: []byte("old")}, {Name: "b", Data: []byte("old")}}
	if names, _ := commonNames(j, 1, 0); !slices.Equal(names, []string{"b"}) {
		t.Errorf("the shard of the item a has %q", names)
	}
}

func TestACommonInputStaysOneInACheckpointUntilItIsWritten(t *testing.T) {
	j := jobWithResults(t, "a")
	kept, written := task.File{Name: "kept", Data: []byte("old"), Modified: 1}, task.File{Name: "written", Data: []byte("old"), Modified: 1}
	j.Spec.Files = []task.File{kept, written}
	kept.Sum, written.Sum, written.Modified = sumOf(kept), sumOf(written), 2
	j.Shard(0, 0).Extra.CheckpointFiles = &task.CheckpointFiles{Files: []task.File{kept, written}}
	if names, _ := commonNames(j, 0, 0); !slices.Equal(names, []string{"kept"}) {
		t.Errorf("got %q", names)
	}
}

func TestAStoppedMachineGetsNoCopyUntilItIsBack(t *testing.T) {
	lead(t, func(o *office) {
		register := func(id task.NodeID, incarnation uint64) {
			info := task.NodeInfo{ID: id, Name: string(id), Slots: 4, Level: fsm.Level}
			o.call(id, transport.MethodRegister, &transport.RegisterRequest{Info: info, Incarnation: incarnation}, &transport.RegisterReply{})
		}
		check := func(when string, wantsAway bool) {
			t.Helper()
			reply := &transport.KeepersReply{}
			o.call("c", transport.MethodKeepers, &transport.KeepersRequest{}, reply)
			if len(reply.Keepers) != 1 || (reply.Keepers[0].Away != "") != wantsAway {
				t.Errorf("%s: %+v", when, reply.Keepers)
			}
		}
		register("c", 1)
		time.Sleep(20 * time.Second)
		check("while it is silent, as in a restart", false)
		o.call("b", transport.MethodSleep, &transport.SleepRequest{Incarnation: 1, Stops: true}, &transport.Ack{})
		check("after its stop", true)
		register("b", 2)
		check("after its start", false)
	})
}
