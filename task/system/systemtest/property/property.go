// Package property runs property tests with a fixed seed, so that a test that passes once passes always. RAPID_SEED or -rapid.seed
// chooses another seed, and 0 a random one.
package property

import (
	"flag"
	"os"
	"testing"

	"pgregory.net/rapid"
)

// rapid takes its seed only from a flag. This runs before the command line is parsed.
func init() {
	if os.Getenv("RAPID_SEED") != "" {
		return
	}
	if err := flag.Set("rapid.seed", "1"); err != nil {
		panic(err)
	}
}

// Check is rapid.Check with the fixed seed.
func Check(t *testing.T, law func(*rapid.T)) {
	t.Helper()
	rapid.Check(t, law)
}
