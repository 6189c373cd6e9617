package web

import "testing"

func TestSparkLeavesUnknownTimesEmpty(t *testing.T) {
	got := sparkOf([]int{-1, 0, 4, 2}, "Waiting shards")
	want := spark{Label: "Waiting shards: the highest bar is 4", Path: "M2 16v-1h2v1zM4 16v-16h2v16zM6 16v-8h2v8z", Highest: 4, Sum: 6}
	if got != want {
		t.Errorf("the curve is %+v", got)
	}
	if none := sparkOf(nil, "Waiting shards"); none.Path != "" {
		t.Errorf("a curve of nothing is %+v", none)
	}
}
