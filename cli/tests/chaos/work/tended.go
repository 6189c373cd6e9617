package main

import (
	"errors"
	"os"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/task"
)

// tended does one shard of a job whose owner deals with single tasks.
func (a *attempt) tended() error {
	name := "out/" + env("SHARD")
	shard := number(env("SHARD"))
	if shard == chaostest.UntouchedShard || shard == chaostest.RerunShard {
		return a.make(name, []byte(name))
	}
	err := errors.Join(
		os.MkdirAll("out", 0o700),
		os.WriteFile(name, chaostest.Sign(a.fence, nil), 0o600), // the half result that a cancel keeps
		os.WriteFile(chaostest.FenceFile, []byte(env("FENCE")), 0o600),
	)
	if err != nil {
		return err
	}
	a.say(chaostest.Hangs, "", int64(os.Getpid()))
	time.AfterFunc(chaostest.OutlastsAfter, func() { a.say(chaostest.Outlasts, "", 0) })
	awaitFile(chaostest.GateOf(os.Getenv("LEDGER"), task.JobID(env("JOB_ID"))))
	return a.make(name, []byte(name))
}

// visit is the command of an exec. It says whose folder it finds itself in.
func (a *attempt) visit() error {
	found, err := os.ReadFile(chaostest.FenceFile)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	a.say(chaostest.Visits, string(found), number(os.Getenv(chaostest.TargetVar)))
	return nil
}
