package guard

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"reflect"
	"testing"

	"lanjobs/task"
)

func frameOf(head string) []byte {
	size := binary.BigEndian.AppendUint32(nil, uint32(len(head)))
	return append(append(size, 0, 0, 0, 0), head...)
}

// The texts are what released nodes and guards write and read. Never change one.
func TestMessagesKeepTheirReleasedForm(t *testing.T) {
	for text, m := range map[string]Message{
		`{"op":"hello","hello":{"id":"g","build":"b","pid":7,"cgroup":"/c","freezes":true,"has_line":true}}`: {
			Op: OpHello, Hello: &Hello{ID: "g", Build: "b", Pid: 7, Cgroup: "/c", Freezes: true, HasSlotQueue: true}},
		`{"op":"start","x":"x1","launch":{"path":"/p","args":["\u003cé\u003e",""],"env":null,"dir":"/d","mark":"m","stop_file":"/s","timeout":1,` +
			`"stop_grace":2,"stall_timeout":3,"granted":4,"has_reader":true,"preface":"p","turn":{"width":2,"until":5}}}`: {
			Op: OpStart, X: "x1", Launch: &Launch{Path: "/p", Args: []string{"<é>", ""}, Dir: "/d", Mark: "m", StopFile: "/s", Timeout: 1,
				StopGrace: 2, StallTimeout: 3, Granted: 4, HasReader: true, Preface: "p", Turn: &task.Turn{Width: 2, Until: 5}}},
		`{"op":"extend","x":"x1","deadlines":{"Term":1,"Kill":9007199254740993,"End":3}}`: {Op: OpExtend, X: "x1", Deadlines: &task.Deadlines{Term: 1, Kill: 1<<53 + 1, End: 3}},
		`{"op":"fuse","fuse_at":5}`:                          {Op: OpKillTimer, KillTimerAt: 5},
		`{"op":"stop","x":"x1","reason":"cancel","grace":5}`: {Op: OpStop, X: "x1", Reason: task.StopCancel, Grace: 5},
		`{"op":"keep","x":"x1","stream":"stdout","from":6}`:  {Op: OpKeep, X: "x1", Stream: "stdout", From: 6},
		`{"op":"start","launch":{"path":"","args":null,"env":null,"dir":"","mark":"","stop_file":"","stop_grace":0,"granted":0,"returns_log":true}}`: {
			Op: OpStart, Launch: &Launch{ReturnsLog: true}},
		`{"op":"exit","exit":{"log":"/wA="}}`:                  {Op: OpExit, Exit: &Exit{Log: []byte{255, 0}}},
		`{"op":"held","x":"x1","pid":7,"ran":8,"frozen_at":9}`: {Op: OpHeld, X: "x1", Pid: 7, Ran: 8, FrozenAt: 9},
		`{"op":"exit","x":"x1","exit":{"code":1,"signal":9,"reason":"timeout","began":true,"start_error":"e","oom":true,"run_millis":2,` +
			`"survivors":[3],"guard_died":true,"silent":true,"limit":4,"memory_mb":5,"no_slot":true}}`: {
			Op: OpExit, X: "x1", Exit: &Exit{Code: 1, Signal: 9, Reason: task.StopTimeout, Began: true, StartError: "e", OOM: true, RunMillis: 2,
				Survivors: []int{3}, GuardDied: true, Silent: true, Limit: 4, MemoryMB: 5, NoSlot: true}},
	} {
		if got, err := appendFrame(nil, &m); err != nil || !bytes.Equal(got, frameOf(text)) {
			t.Errorf("wrote %q, %v; want %s", got, err, text)
		}
		m.Blob = []byte{}
		if got, err := ReadFrame(bufio.NewReader(bytes.NewReader(frameOf(text)))); err != nil || !reflect.DeepEqual(*got, m) {
			t.Errorf("read %s as %+v, %v", text, got, err)
		}
	}
}

func TestUnknownFieldsAreSkipped(t *testing.T) {
	frame := frameOf(`{"op":"hello","later":{"a":[1]},"hello":{"later":true,"id":"g"}}`)
	if m, err := ReadFrame(bufio.NewReader(bytes.NewReader(frame))); err != nil || m.Hello.ID != "g" {
		t.Errorf("%+v, %v", m, err)
	}
}
