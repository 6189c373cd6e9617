package samework

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/commands/run/series"
	"lanjobs/task"
	"lanjobs/task/policy/speed"
)

// Ledgers and the records of --sync store these digests, and nodes of different versions compare them. If one changed, an upgrade would refuse
// idempotency keys, make all results again, or split the ledger. Version 0.8.0 has computed testdata/digests.txt, so it never changes.
func TestDigestsAreThoseOfTheReleases(t *testing.T) {
	text, err := os.ReadFile("testdata/digests.txt")
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Split(strings.TrimSpace(string(text)), "\n")
	variants := variantsOf(t)
	if len(variants) != len(want) {
		t.Fatalf("there are %d specs, and digests of %d", len(variants), len(want))
	}
	for i, v := range variants {
		if got := v.line(t); got != want[i] {
			t.Errorf("\ngot  %s\nwant %s", got, want[i])
		}
	}
}

// variant is testdata/spec.json without some of its keys.
type variant struct {
	name string
	spec *task.Spec
}

func (v variant) line(t *testing.T) string {
	digest := v.spec.Only(task.ForDigest).Sum()
	firstStage := *v.spec
	firstStage.Stages = v.spec.Stages[:1]
	return fmt.Sprintf("submit=%.4x twin=%.8s list=%.8s sync=%.8s speed=%08x %s", digest[:], v.spec.WorkSum(), firstStage.WorkSumWithoutList(),
		syncDigest(t, v.spec), uint32(speed.KeyOf(&v.spec.Stages[0], "").Work), v.name)
}

func syncDigest(t *testing.T, spec *task.Spec) string {
	digest, err := series.CacheKeyOf(t.Context(), nil, spec)
	if err != nil {
		t.Fatal(err)
	}
	return digest
}

// variantsOf returns the whole spec, the spec without each single key, and seeded mixtures.
func variantsOf(t *testing.T) []variant {
	const mixtures = 100
	var keys []string
	all := []variant{{"whole", specWithout(t, func(key string) bool {
		keys = append(keys, key)
		return false
	})}}
	for _, key := range keys {
		all = append(all, variant{"without " + key, specWithout(t, func(other string) bool { return other == key })})
	}
	for seed := range uint64(mixtures) {
		random := rand.NewPCG(seed, 0)
		all = append(all, variant{fmt.Sprint("seed ", seed), specWithout(t, func(string) bool { return random.Uint64()%mixtures < seed })})
	}
	return all
}

// specWithout returns testdata/spec.json without the keys that drops chooses. It has every field of version 0.8.0.
func specWithout(t *testing.T, drops func(key string) bool) *task.Spec {
	text, err := os.ReadFile("testdata/spec.json")
	var tree map[string]any
	if err == nil {
		err = json.Unmarshal(text, &tree)
	}
	if err != nil {
		t.Fatal(err)
	}
	if drops("stages.1") {
		tree["stages"] = tree["stages"].([]any)[:1]
	}
	prune(tree, "", drops)
	spec := &task.Spec{}
	text, _ = json.Marshal(tree) // it was JSON
	if err := json.Unmarshal(text, spec); err != nil {
		t.Fatal(err)
	}
	return spec
}

func prune(tree any, path string, drops func(key string) bool) {
	switch tree := tree.(type) {
	case []any:
		for i, entry := range tree {
			prune(entry, fmt.Sprint(path, i, "."), drops)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(tree)) {
			if key != "stages" && drops(path+key) {
				delete(tree, key)
			}
			prune(tree[key], path+key+".", drops)
		}
	}
}
