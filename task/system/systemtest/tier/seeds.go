package tier

import (
	"fmt"
	"os"
	"strconv"
	"testing"
)

// FewSeeds is how many seeds a test plays below the tier slow.
const FewSeeds = 2

// Seeds returns how many seeds a test plays: LANJOBS_SEEDS, or else the usual number from the tier slow on, and few below it.
func Seeds(t testing.TB, usual int) int {
	switch {
	case AskedSeeds() > 0:
		return AskedSeeds()
	case usual <= FewSeeds || PlaysSlow(t):
		return usual
	}
	return FewSeeds
}

// AskedSeeds returns LANJOBS_SEEDS, or 0.
func AskedSeeds() int { return number("LANJOBS_SEEDS") }

// FirstSeed returns LANJOBS_FIRST_SEED, or 0.
func FirstSeed() int64 { return int64(number("LANJOBS_FIRST_SEED")) }

// number returns the value of an environment variable, or 0 if it is not set.
func number(name string) int {
	text := os.Getenv(name)
	if text == "" {
		return 0
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		panic(fmt.Sprintf("%s=%s: write a whole number, such as 20", name, text))
	}
	return n
}
