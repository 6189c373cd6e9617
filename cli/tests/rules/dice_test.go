package rules

import (
	"slices"
	"strings"
	"testing"
)

// ownDice lists the packages that may import math/rand: the sources of random numbers, and the tools of tests.
const ownDice = "task/system/async task/system/sysclock transport/memnet cli/tests"

func TestRandomNumbersComeFromTheDice(t *testing.T) {
	for _, p := range packages(t) {
		importsRand := slices.ContainsFunc(p.Imports, func(path string) bool { return within(path, "math/rand") })
		if importsRand && !within(strings.TrimPrefix(p.ImportPath, "lanjobs/"), ownDice) {
			t.Errorf("%s imports math/rand: use async.Dice, so that a simulation follows its seed", p.ImportPath)
		}
	}
}
