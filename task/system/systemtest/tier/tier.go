// Package tier chooses which tests run, and with how many seeds.
//
// A plain "go test ./..." plays the default tier, which passes on any machine, however busy. A test that does not belong there calls
// Medium, Slow or Long in its first line. The environment variable LANJOBS_TESTS names a tier, and each tier includes the ones before it.
// Without the variable, the tests that -run or -fuzz chooses run in full.
package tier

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"
)

const variable = "LANJOBS_TESTS"

// tier is an index of names.
type tier int

const (
	defaultTier tier = iota
	mediumTier
	slowTier
	longTier
)

var names = []string{"default", "medium", "slow", "long"}

// Medium marks a test that takes more than a third of a second, or that depends on its machine: on the real clock, on root, or on a program
// other than Go and the basic Unix tools.
func Medium(t testing.TB) {
	t.Helper()
	skipBelow(t, mediumTier)
}

// Slow marks a test that is too slow for the race detector in CI.
func Slow(t testing.TB) {
	t.Helper()
	skipBelow(t, slowTier)
}

// Long marks a test that is too slow for every change. The release check runs it.
func Long(t testing.TB) {
	t.Helper()
	skipBelow(t, longTier)
}

// PartialAttr is the key of the attribute that marks a test which would play more cases in the tier slow.
const PartialAttr = "partial"

// PlaysSlow reports whether the slow tests run. A test may otherwise play only some of its cases, so PlaysSlow marks it as partial.
// CI plays such a test again in the tier slow.
func PlaysSlow(t testing.TB) bool {
	if current() >= slowTier {
		return true
	}
	t.Attr(PartialAttr, "true")
	return false
}

func skipBelow(t testing.TB, needed tier) {
	t.Helper()
	if current() < needed {
		t.Skipf("runs with %s=%s", variable, names[needed])
	}
}

// current panics at an unknown name, because a typo must not leave tests out.
func current() tier {
	namesTests := isGiven("test.run") || isGiven("test.fuzz")
	chosen, err := choose(os.Getenv(variable), namesTests)
	if err != nil {
		panic(err)
	}
	return chosen
}

func choose(name string, namesTests bool) (tier, error) {
	switch {
	case name == "" && namesTests:
		return longTier, nil
	case name == "":
		return defaultTier, nil
	case !slices.Contains(names, name):
		return 0, fmt.Errorf("%s=%s names no tier. Write one of %q", variable, name, names)
	}
	return tier(slices.Index(names, name)), nil
}

func isGiven(flagName string) bool {
	f := flag.Lookup(flagName)
	return f != nil && f.Value.String() != ""
}
