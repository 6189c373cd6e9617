package fsm_test

import (
	"bytes"
	"reflect"
	"testing"

	"lanjobs/fsm"
)

// Identical jobs that are submitted together share one spec in the log, with the same result.
func TestEqualSpecsAreWrittenOnce(t *testing.T) {
	a, b := []byte(`{"name":"a"}`), []byte(`{"name":"b"}`)
	entry := &fsm.Entry{Leader: "n", Commands: []fsm.Command{
		&fsm.SubmitJob{RequestID: "r1", Job: "j1", Spec: a, Digest: []byte("da"), By: "anna"},
		&fsm.SubmitJob{RequestID: "r2", Job: "j2", Spec: a, Digest: []byte("da"), By: "bert"},
		&fsm.Elected{Node: "n", Term: 1},
		&fsm.SubmitJob{RequestID: "r3", Job: "j3", Spec: a, Digest: []byte("da")},
		&fsm.SubmitJob{RequestID: "r4", Job: "j4", Spec: b, Digest: []byte("db")},
		&fsm.SubmitJob{RequestID: "r5", Job: "j5", Spec: a, Digest: []byte("other")},
	}}
	data := entry.Encode()
	if n := bytes.Count(data, a); n != 2 {
		t.Errorf("the spec stands in the entry %d times", n)
	}
	got, err := fsm.DecodeEntry(data)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, entry) {
		t.Errorf("%+v", got.Commands)
	}
}
