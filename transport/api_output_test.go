package transport

import (
	"reflect"
	"testing"
)

// Empty fields are not sent, but shard 0 is a shard.
func TestOutputRecordKeepsAPointerToZero(t *testing.T) {
	sent := OutputPage{Records: []OutputRecord{{Kind: OutputShardEnd, DoneIn: new(0)}, {Kind: OutputShardEnd}}}
	var got OutputPage
	data, err := Encode(&sent)
	if err == nil {
		err = Decode(data, &got)
	}
	if err != nil || !reflect.DeepEqual(got, sent) {
		t.Errorf("%+v, %v", got, err)
	}
}
