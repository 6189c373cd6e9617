package follow

import (
	"bytes"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/stream"
)

func TestAFailedBatchLeavesStandardOutputOnlyIfItsOtherItemsPrint(t *testing.T) {
	type shard struct {
		stdout, stderr string
		batch          *task.ShardRange
	}
	failed := shard{stdout: "B", batch: &task.ShardRange{Start: 1, End: 5}}
	inner := shard{stdout: "b", batch: &task.ShardRange{Start: 3, End: 5}}
	for name, c := range map[string]struct {
		shards         []shard // one for each item
		stdout, stderr string
	}{
		"an earlier item prints":   {[]shard{{stdout: "0"}, {stdout: "1"}, failed, {}, {}}, "01", "B"},
		"a later item prints":      {[]shard{{}, {}, failed, {stderr: "e"}, {stdout: "4"}}, "4", "Be"},
		"only other batches print": {[]shard{{stdout: "0"}, {}, failed, {stderr: "e"}, {}, {stdout: "5"}}, "0B5", "e"},
		"the list ends":            {[]shard{{}, {}, failed, {}, {}}, "B", ""},
		"a part fails again":       {[]shard{{}, {}, failed, inner, {}}, "b", "B"},
	} {
		var stdout, stderr bytes.Buffer
		logs := &Logs{Sinks: map[string]*Sink{"stdout": {Out: &stdout}, "stderr": {Out: &stderr}}}
		p := newOrderedPrinter(t.Context(), logs, stream.Query{Streams: []string{"stdout", "stderr"}}, func(err error) { t.Error(err) })
		for k, sh := range c.shards {
			for _, r := range []apitype.OutputRecord{
				{Kind: apitype.OutputBytes, Stream: "stdout", Data: []byte(sh.stdout)},
				{Kind: apitype.OutputBytes, Stream: "stderr", Data: []byte(sh.stderr)},
				{Kind: apitype.OutputShardEnd, Stage: "main", State: task.ShardFailed.String(), Start: int64(k), FailedBatch: sh.batch},
			} {
				if r.Kind == apitype.OutputBytes && len(r.Data) == 0 {
					continue
				}
				r.Fence = task.Fence(k + 1)
				if err := p.record(t.Context(), &r); err != nil {
					t.Fatal(err)
				}
			}
		}
		if err := p.finish(t.Context(), true); err != nil || stdout.String() != c.stdout || stderr.String() != c.stderr {
			t.Errorf("%s: standard output %q and error %q, want %q and %q: %v", name, &stdout, &stderr, c.stdout, c.stderr, err)
		}
	}
}
