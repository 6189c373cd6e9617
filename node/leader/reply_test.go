package leader

import (
	"errors"
	"slices"
	"strconv"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// heavy registers "b" with room for n shards of a new job and saves the largest checkpoint for each of them.
func (o *office) heavy(n int) (fences []task.Fence) {
	o.t.Helper()
	o.register(2, n)
	o.submit(n)
	data := make([]byte, task.MaxCheckpointBytes)
	for _, a := range o.pollAs(2, n).Assignments {
		o.call("b", transport.MethodCheckpoint, &transport.CheckpointRequest{Ref: a.Ref(), Fence: a.Fence, Seq: 1, Data: data}, &transport.Ack{})
		fences = append(fences, a.Fence)
	}
	return fences
}

func (o *office) register(incarnation uint64, slots int) {
	o.t.Helper()
	o.call("b", transport.MethodRegister, &transport.RegisterRequest{Info: task.NodeInfo{ID: "b", Name: "b", Slots: slots, Level: fsm.Level}, Incarnation: incarnation}, &transport.RegisterReply{})
}

func (o *office) pollAs(incarnation uint64, want int, holding ...task.Fence) *transport.PollReply {
	o.t.Helper()
	r := &transport.PollReply{}
	o.call("b", transport.MethodPoll, &transport.PollRequest{Incarnation: incarnation, Want: want, Hold: task.Second, Holding: holding}, r)
	return r
}

// bounded polls until no assignment is left and returns the tokens. It checks the size limit of each response.
func (o *office) bounded(incarnation uint64, want int, mustRenew bool) (fences []task.Fence) {
	o.t.Helper()
	for {
		r := o.pollAs(incarnation, want-len(fences), fences...)
		if len(r.Assignments) == 0 {
			return fences
		}
		bytes := 0
		for _, a := range r.Assignments {
			bytes += len(a.Checkpoint.Data)
			fences = append(fences, a.Fence)
			if a.MustRenew != mustRenew {
				o.t.Errorf("MustRenew is %v", a.MustRenew)
			}
		}
		if bytes > plan.MaxPollBytes+task.MaxCheckpointBytes {
			o.t.Fatalf("an answer of %d checkpoints with %d bytes", len(r.Assignments), bytes)
		}
	}
}

func TestPollResponseSizeIsLimited(t *testing.T) {
	const shards = 3 * plan.MaxPollBytes / task.MaxCheckpointBytes
	lead(t, func(o *office) {
		held := o.heavy(shards)
		if len(held) != shards {
			t.Fatalf("%d assignments", len(held))
		}
		again := o.bounded(2, shards, true) // lost assignments are resent in several responses, oldest first
		if !slices.Equal(again, held) {
			t.Errorf("of %d leases %d were sent again", len(held), len(again))
		}
		o.register(3, shards)
		if fresh := o.bounded(3, shards, false); len(fresh) != shards {
			t.Errorf("%d of %d shards were granted anew", len(fresh), shards)
		}
	})
}

func TestInputsAreBoundedByBytes(t *testing.T) {
	tier.Slow(t)
	lead(t, func(o *office) {
		const each = task.MaxShardOutputBytes / 2
		n := maxInputsBytes/task.MaxShardOutputBytes + 2
		o.register(2, n)
		o.submit(n)
		as := o.pollAs(2, n).Assignments
		value := string(make([]byte, each-8))
		for _, a := range as {
			for k := range task.MaxShardOutputBytes / each {
				o.call("b", transport.MethodOutput, &transport.OutputRequest{Ref: a.Ref(), Fence: a.Fence, Output: task.KV{Name: strconv.Itoa(k), Value: value}}, &transport.Ack{})
			}
		}
		ask := &transport.InputsRequest{Job: as[0].Job, Fence: as[0].Fence, Stage: "main"}
		if err := o.try("b", transport.MethodInputs, ask, &transport.InputsReply{}); !errors.Is(err, task.ErrTooLarge) {
			t.Errorf("all outputs: %v", err)
		}
		ask.Name = "0"
		r := &transport.InputsReply{}
		o.call("b", transport.MethodInputs, ask, r)
		if len(r.Inputs) != n {
			t.Errorf("%d inputs, want %d", len(r.Inputs), n)
		}
	})
}

// A duplicate of an output or of a conditional write does not restore the older value.
func TestDuplicateWritesDoNotRestoreOldValues(t *testing.T) {
	lead(t, func(o *office) {
		o.submit(1)
		a := o.poll(4).Assignments[0]
		out := func(id task.RequestID, value string) {
			o.call("b", transport.MethodOutput, &transport.OutputRequest{Ref: a.Ref(), Fence: a.Fence, RequestID: id, Output: task.KV{Name: "n", Value: value}}, &transport.Ack{})
		}
		out("1", "old")
		out("2", "new")
		out("1", "old")
		r := &transport.InputsReply{}
		o.call("b", transport.MethodInputs, &transport.InputsRequest{Job: a.Job, Fence: a.Fence, Stage: "main"}, r)
		if len(r.Inputs) != 1 || r.Inputs[0].Value != "new" {
			t.Errorf("outputs %+v", r.Inputs)
		}
		put := &transport.StatePutRequest{Ref: a.Ref(), Fence: a.Fence, RequestID: "3", Key: "k", Value: []byte("v"), IfVersion: new(uint64(0))}
		for range 2 {
			var v transport.StateValue
			if o.call("b", transport.MethodStatePut, put, &v); v.Version != 1 {
				t.Errorf("version %d", v.Version)
			}
		}
		put.RequestID = "4"
		if err := o.try("b", transport.MethodStatePut, put, &transport.StateValue{}); !errors.Is(err, task.ErrConflict) {
			t.Errorf("another write under the same condition: %v", err)
		}
	})
}
