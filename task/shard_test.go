package task

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"unicode/utf8"
)

// The pieces of a range are adjacent, cover it, and none is empty.
func TestShardsCoverTheirRange(t *testing.T) {
	for _, r := range []RangeSpec{{0, 1, 1}, {0, 10, 3}, {5, 10, 5}, {5, 11, 5}, {0, 1_000_000, 10_000}, {7, 8, MaxRange}, {0, MaxRange, MaxRange - 1}} {
		at := r.Start
		n := r.Shards()
		for i := range int(n) {
			p := r.Shard(i)
			if p.Start != at || p.Len() < 1 || p.Len() > r.Size {
				t.Fatalf("%+v: piece %d is %+v, want it to begin at %d", r, i, p, at)
			}
			at = p.End
		}
		if at != r.End {
			t.Errorf("%+v: %d pieces end at %d", r, n, at)
		}
	}
	for _, r := range []RangeSpec{{}, {5, 5, 1}, {5, 4, 1}, {0, 9, 0}, {0, 9, -1}, {0, MaxRange + 1, 1}, {math.MinInt64, math.MaxInt64, 1}} {
		if n := r.Shards(); n != 0 {
			t.Errorf("%+v: %d pieces", r, n)
		}
	}
}

func TestShardKeys(t *testing.T) {
	value := func(name string) string { return strings.ToLower(strings.TrimPrefix(name, "LANJOBS_")) }
	for template, want := range map[string]string{
		"":                                 "",
		"invoices-${LANJOBS_ITEM}":         "invoices-item",
		"${LANJOBS_STAGE}${LANJOBS_SHARD}": "stageshard",
		"${LANJOBS_NODE} $LANJOBS_ITEM ${": "${LANJOBS_NODE} $LANJOBS_ITEM ${",
		"${${LANJOBS_ITEM}":                "${item",
		"${LANJOBS_SCHEDULED_FOR":          "${LANJOBS_SCHEDULED_FOR",
		"$${LANJOBS_JOB_NAME}}":            "${LANJOBS_JOB_NAME}}",
	} {
		if got := ExpandShardKey(template, value); got != want {
			t.Errorf("%s: %q, want %q", template, got, want)
		}
	}
	if got := ExpandShardKey("${LANJOBS_ITEM}", func(string) string { return "${LANJOBS_SHARD}" }); got != "${LANJOBS_SHARD}" {
		t.Errorf("an item was taken for a variable: %q", got)
	}
}

// ExpandVars stops before it builds a text that exceeds the limit.
func TestExpandedTextHasALimit(t *testing.T) {
	long := func(string) (string, bool) { return strings.Repeat("x", 1000), true }
	if got, _ := ExpandVars("a$${A}b$$${A}c", 1001, long); got != "a${A}b$${A}c" {
		t.Errorf("escaped: %q", got)
	}
	if got, fits := ExpandVars("${A}b", 1001, long); !fits || len(got) != 1001 {
		t.Errorf("exactly the limit: %d bytes, %v", len(got), fits)
	}
	for _, text := range []string{"${A}bc", "bc${A}", "${A}${A}", strings.Repeat("c", 1002), strings.Repeat("${A}", 1<<20)} {
		if got, fits := ExpandVars(text, 1001, long); fits || got != "" {
			t.Errorf("%.10s: %d bytes", text, len(got))
		}
	}
}

// Long keys stay distinct, valid UTF-8 and within the limit.
func TestLongShardKeys(t *testing.T) {
	key := func(item string) string {
		return ExpandShardKey("${LANJOBS_ITEM}", func(string) string { return item })
	}
	seen := map[string]int{}
	for n := range 300 {
		for _, letter := range []string{"a", "é", "日"} {
			k := key(strings.Repeat(letter, n+1))
			if len(k) > MaxShardKey || !utf8.ValidString(k) || seen[k] != 0 {
				t.Fatalf("%d times %s: %q, seen %d", n+1, letter, k, seen[k])
			}
			seen[k] = n + 1
		}
	}
	if exact := strings.Repeat("x", MaxShardKey); key(exact) != exact {
		t.Error("a key of the greatest length is changed")
	}
}

// A job that requests no resources reserves one CPU.
func TestBookedResources(t *testing.T) {
	var old StageSpec
	if err := json.Unmarshal([]byte(`{"name":"a","shards":1}`), &old); err != nil {
		t.Fatal(err)
	}
	if got := old.Resources.Booked(); got != (Resources{MilliCPU: DefaultMilliCPU}) {
		t.Errorf("got %+v", got)
	}
	if r := (Resources{MilliCPU: 500, MemoryMB: 1, DiskMB: 2}); r.Booked() != r {
		t.Errorf("changed to %+v", r.Booked())
	}
	if data, err := json.Marshal(old); err != nil || strings.Contains(string(data), "resources") {
		t.Errorf("written as %s, %v", data, err)
	}
}

func TestNumbers(t *testing.T) {
	var n Numbers
	for _, k := range []int{0, 1, 2, 7, 9, 10} {
		n.Add(k)
	}
	if got := n.String(); got != "0-2,7,9-10" || n.Len != 6 || !n.Complete() {
		t.Errorf("%s, %d", got, n.Len)
	}
	for k := 12; k < 100; k += 2 {
		n.Add(k)
	}
	if n.Complete() || n.Len != 50 {
		t.Errorf("%s is complete with %d numbers", &n, n.Len)
	}
}
