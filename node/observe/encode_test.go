package observe

import (
	"bytes"
	"encoding/json"
	"math"
	"testing"

	"lanjobs/task"
)

func TestLineOfAnEvent(t *testing.T) {
	e := task.Event{Index: 7, N: 2, Kind: task.EventLeaseGrant, JobName: "<b>\xff\n", Wall: 1_700_000_000_123, Load: &task.Load{CPU: math.NaN()}}
	line := appendLine([]byte("before "), &e)
	var back task.Event
	if err := json.Unmarshal(bytes.TrimPrefix(line, []byte("before ")), &back); err != nil || back.Kind != e.Kind || back.Load != nil || e.Load == nil {
		t.Errorf("%s came back as %+v, %v", line, back, err)
	}
	if !bytes.HasSuffix(line, []byte(`"time":"2023-11-14T22:13:20.123Z"}`+"\n")) || bytes.Count(line, []byte("\n")) != 1 {
		t.Errorf("line is %s", line)
	}
	if at, ok := parsePosition(bytes.TrimSpace(bytes.TrimPrefix(line, []byte("before ")))); !ok || at != At(&e) {
		t.Errorf("position is %s, %v", at, ok)
	}
}
