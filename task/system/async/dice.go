package async

import (
	"math/rand/v2"

	"lanjobs/task"
)

// seededClock is the clock of a simulated machine, whose random numbers follow the seed of a test.
type seededClock interface{ Dice() *rand.Rand }

// Dice returns the random numbers of the machine that has this clock. They are safe for concurrent use. Secrets need crypto/rand instead.
func Dice(clock task.Clock) *rand.Rand {
	if seeded, ok := clock.(seededClock); ok {
		return seeded.Dice()
	}
	return realDice
}

var realDice = rand.New(runtimeSource{})

// runtimeSource is Go's global source, which differs from process to process.
type runtimeSource struct{}

func (runtimeSource) Uint64() uint64 { return rand.Uint64() }
