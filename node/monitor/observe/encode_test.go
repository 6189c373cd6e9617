package observe

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/property"
)

func TestLineOfAnEvent(t *testing.T) {
	e := task.Event{Index: 7, N: 2, Kind: task.EventLeaseGrant, JobName: "<b>\xff\n", Wall: 1_700_000_000_123, Load: &task.Load{CPU: math.NaN()}}
	line := new(lineEncoder).appendLine([]byte("before "), &e)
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

// A field that is added to task.Event fails this test until lineEncoder writes it.
func TestLineEqualsEncodingJSON(t *testing.T) {
	var lines lineEncoder
	property.Check(t, func(t *rapid.T) {
		e := rapid.Make[task.Event]().Draw(t, "event")
		e.Kind = cmp.Or(e.Kind, EventGap)
		line := struct {
			task.Event
			Time string `json:"time,omitempty"`
		}{Event: e}
		if e.Wall != 0 {
			line.Time = time.UnixMilli(e.Wall).UTC().Format("2006-01-02T15:04:05.000Z")
		}
		want, err := json.Marshal(line)
		if got := lines.appendLine(nil, &e); err != nil || string(got) != string(want)+"\n" {
			t.Fatalf("got  %swant %s, %v", got, want, err)
		}
	})
}
