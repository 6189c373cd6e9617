package listed

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestPrintsOfDifferentFilesDiffer(t *testing.T) {
	large := strings.Repeat("x", 3*wholeBytes+1)
	seen := map[Print]int{}
	for i, text := range []string{"", "a", "b", large, large + "x", "y" + large[1:], large[1:] + "y", large[:wholeBytes], large[:5000] + "y" + large[5001:wholeBytes]} {
		path := filepath.Join(t.TempDir(), "f")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		p, err := Of(path)
		if other, twice := seen[p]; err != nil || twice {
			t.Errorf("file %d has the fingerprint %q of file %d: %v", i, p, other, err)
		}
		if seen[p] = i; text == "a" && p != "h6St" { // other machines compute it too
			t.Errorf("the fingerprint has changed to %q", p)
		}
	}
}

func TestTakeFindsTheFingerprintOfAShard(t *testing.T) {
	own := []task.KV{{Name: "A", Value: "b"}}
	env := slices.Concat(own, []task.KV{{Name: varHome, Value: "mini"}, {Name: varPrefix + "0", Value: strings.Repeat("aaaa", perVar)}, {Name: varPrefix + "1", Value: "aaaalast"}})
	for _, c := range []struct {
		machine string
		shard   int
		want    Print
	}{{"nas", 0, "aaaa"}, {"nas", perVar + 1, "last"}, {"nas", perVar + 2, ""}, {"mini", 0, ""}} {
		if got, rest := Take(env, c.machine, c.shard); got != c.want || !slices.Equal(rest, own) {
			t.Errorf("shard %d on %s: %q, and %d variables are left", c.shard, c.machine, got, len(rest))
		}
	}
}
