package main

import (
	"errors"
	"os"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
)

// hungry needs more memory than the small machine has. To save CPU time, it uses none on the others.
func (a *attempt) hungry() error {
	if env("NODE") != chaostest.SmallMachine {
		return nil
	}
	// The kernel must choose this process, even if the node is larger.
	if err := os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0); err != nil {
		return err
	}
	compute() // so that other machines have usually succeeded by then
	a.say(chaostest.Grows, "", 0)
	memory := make([]byte, 2*chaostest.SmallMiB<<20)
	for i := 0; i < len(memory); i += os.Getpagesize() {
		memory[i] = 1
	}
	a.say(chaostest.Survives, "", 0)
	return nil
}

// picky fails at once on the broken machine. Elsewhere, some shards succeed at once, while the others keep the rest of the list waiting.
func (a *attempt) picky() error {
	if env("NODE") == chaostest.BrokenMachine {
		a.say(chaostest.Fails, "", 0)
		return errors.New("a module is missing")
	}
	if number(env("SHARD"))%3 != 0 {
		time.Sleep(stepTime)
	}
	return nil
}
