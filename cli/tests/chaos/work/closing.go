package main

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
)

// closingSteps is how many steps a result of Closing takes. Most faults then meet such a task.
const closingSteps = 5

// closing behaves like sox: at SIGTERM it closes its half-written result, and goes on as if that were finished.
func (a *attempt) closing(ctx context.Context) error {
	told, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	isBatch := env("ITEM") == ""
	if !isBatch {
		return a.record(told, env("ITEM"))
	}
	item, more, err := a.api.Next(ctx)
	for ; more; item, more, err = a.api.Next(ctx) {
		if err := a.record(told, item); err != nil {
			return err
		}
	}
	return err
}

// record writes the result of an item, and leaves out its end once told is done.
func (a *attempt) record(told context.Context, item string) error {
	name := "out/" + item
	a.say(chaostest.Makes, name, 0)
	content := chaostest.Sign(a.fence, []byte(item))
	select {
	case <-time.After(closingSteps * stepTime):
	case <-told.Done():
		a.say(chaostest.Cuts, name, 0)
		content = content[:len(content)-1]
	}
	return errors.Join(os.MkdirAll("out", 0o700), os.WriteFile(name, content, 0o600))
}
