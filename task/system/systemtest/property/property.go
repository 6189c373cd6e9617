// Package property runs property tests with a fixed seed, so that a test that passes once passes always. Below the tier slow it tries few
// cases. RAPID_CHECKS chooses another number of cases. RAPID_SEED chooses another seed, and 0 a random one.
package property

import (
	"errors"
	"flag"
	"os"
	"strings"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"lanjobs/task/system/systemtest/tier"
)

// Check is rapid.Check with these defaults.
func Check(t *testing.T, law func(*rapid.T)) {
	t.Helper()
	err := fixSeed()
	if !tier.PlaysSlow(t) {
		err = errors.Join(err, tryFewCases())
	}
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, law)
}

var (
	fixSeed     = sync.OnceValue(func() error { return setDefault("seed", "1") })
	tryFewCases = sync.OnceValue(func() error { return setDefault("checks", "20") })
)

// setDefault changes a setting of rapid, unless its flag or its environment variable is given.
func setDefault(setting, value string) error {
	name := "rapid." + setting
	isGiven := os.Getenv("RAPID_"+strings.ToUpper(setting)) != ""
	flag.Visit(func(f *flag.Flag) { isGiven = isGiven || f.Name == name })
	if isGiven {
		return nil
	}
	return flag.Set(name, value)
}
