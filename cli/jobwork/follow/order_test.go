package follow

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/stream"
)

// Both streams lead to one file, as with 2>&1. The shards print in reverse order.
func TestOrderedOutputOfTwoStreamsInOneFile(t *testing.T) {
	const shards = 300
	var file bytes.Buffer
	logs := &Logs{Sinks: map[string]*Sink{"stdout": {Out: &file}, "stderr": {Out: &file}}}
	p := newOrderedPrinter(t.Context(), logs, stream.Query{Streams: []string{"stderr", "stdout"}, Follow: true}, func(err error) { t.Error(err) })
	record := func(r apitype.OutputRecord) {
		if err := p.record(t.Context(), &r); err != nil {
			t.Fatal(err)
		}
	}
	printed := func(k int, name string) string {
		if name == "stderr" && k%7 != 0 {
			return ""
		}
		return strings.Repeat(fmt.Sprintln(name, k), 1+k%5*k)
	}
	for k := shards; k > 0; k-- {
		for _, name := range []string{"stdout", "stderr"} {
			record(apitype.OutputRecord{Kind: apitype.OutputBytes, Fence: task.Fence(k), Stream: name, Data: []byte(printed(k, name))})
		}
	}
	var want strings.Builder
	for k := 1; k <= shards; k++ {
		record(apitype.OutputRecord{Kind: apitype.OutputShardEnd, Fence: task.Fence(k), State: task.ShardSucceeded.String()})
		want.WriteString(printed(k, "stderr") + printed(k, "stdout"))
	}
	if err := p.finish(t.Context(), true); err != nil || file.String() != want.String() {
		t.Errorf("%d bytes differ from the %d that are wanted: %v", file.Len(), want.Len(), err)
	}
}
