package api

import (
	"fmt"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestFailedTasksAreSortedByTheirLastLines(t *testing.T) {
	for _, test := range []struct {
		tails    []string
		want     []string
		unquoted int
	}{
		{[]string{"a\nsame\n", "b\n\x1b[31msame\n\x1b[0m\n"}, nil, 2},
		{[]string{"", ""}, nil, 2},
		{[]string{"full", ""}, []string{"0: full"}, 1},
		{[]string{"a\n", "b\n", "a\n", "c\n", "d\n", "e\n", "10%\rb"}, []string{"0,2: a", "1,6: b", "3: c"}, 2},
	} {
		c := newCluster(t)
		job := c.submit(fmt.Sprintf("name: work\nretry: {attempts: 1}\nshards: %d\nrun: x\n", len(test.tails)))
		for k, tail := range test.tails {
			fence := c.grant("n3", job, 0, k)[0]
			c.confirm("n3", fence)
			c.exit("n3", job, 0, k, fence, task.Outcome{End: task.EndExited, ExitCode: 1, Tail: tail})
		}
		var list apitype.List[apitype.DeadGroup]
		c.get("/v1/dead").ok(&list)
		if len(list.Items) != 1 {
			t.Fatalf("%q: got %+v, want one group", test.tails, list.Items)
		}
		g := list.Items[0]
		got := task.Map(g.Messages, func(m apitype.DeadMessage) string { return m.Shards + ": " + m.Line })
		if !slices.Equal(got, test.want) || g.Unquoted() != test.unquoted || g.NoRetry {
			t.Errorf("%q: got %+v, want %q, %d others and a retry", test.tails, g, test.want, test.unquoted)
		}
	}
}
