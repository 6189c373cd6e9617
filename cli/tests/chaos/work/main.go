package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path"
	"strconv"
	"strings"
	"syscall"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/task"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/system/sysclock"
)

// stepTime is the time between two checkpoints, and the time that an item or a file takes.
const stepTime = 500 * time.Millisecond

// compute takes as long as a step does on this machine.
func compute() {
	switch env("NODE") {
	case os.Getenv("SLOW"):
		time.Sleep(6 * stepTime)
	case chaostest.WeakMachine:
		time.Sleep(2 * stepTime)
	default:
		time.Sleep(stepTime)
	}
}

// attempt is this process.
type attempt struct {
	api   *taskclient.Client
	pipe  *os.File
	fence task.Fence
}

func env(name string) string { return os.Getenv("LANJOBS_" + name) }

func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

func main() {
	api, err1 := taskclient.New(os.Getenv, sysclock.New())
	pipe, err2 := os.OpenFile(os.Getenv("LEDGER"), os.O_WRONLY, 0)
	if err := errors.Join(err1, err2); err != nil {
		log.Fatal(err)
	}
	a := &attempt{api, pipe, task.Fence(number(env("FENCE")))}
	if a.fence%2 == 0 {
		signal.Ignore(syscall.SIGTERM) // half of the attempts need SIGKILL
	}
	if err := a.run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

// say writes a line in the form that the test's ledger reads.
func (a *attempt) say(verb chaostest.Verb, name string, n int64) {
	_, err := fmt.Fprintf(a.pipe, "%s %s/%s/%s %s %s %s %s %s %d %d %s\n", verb, env("JOB_NAME"), env("JOB_ID"), env("STAGE"),
		env("EXECUTION_ID"), env("FENCE"), env("SHARD"), env("ATTEMPT"), env("NODE"), os.Getpid(), n, name)
	if err != nil {
		log.Fatal(err)
	}
}

func (a *attempt) run(ctx context.Context) error {
	saved, err := os.ReadFile(env("CHECKPOINT"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	done := number(string(saved))
	a.say(chaostest.Starts, "", done)
	go func() {
		for {
			time.Sleep(chaostest.Tick)
			a.say(chaostest.Acts, "", 0)
		}
	}()
	switch work, stage := chaostest.Work(env("JOB_NAME")), env("STAGE"); {
	case work == chaostest.Steps && stage == "first", work == chaostest.Moving:
		return a.steps(ctx, done, number(os.Getenv("STEPS")))
	case work == chaostest.Appending:
		return a.appending(ctx, done, number(os.Getenv("STEPS")))
	case work == chaostest.Steps:
		words, _, err := a.list(ctx)
		if err == nil {
			a.say(chaostest.Finds, strings.Join(words, ","), 0)
		}
		return err
	case work == chaostest.Files:
		return a.mix(stage == "first")
	case work == chaostest.Batches:
		return a.batch(ctx)
	case work == chaostest.Closing:
		return a.closing(ctx)
	case work == chaostest.Printing:
		return a.print(ctx)
	case work == chaostest.Hungry:
		return a.hungry()
	case work == chaostest.Picky:
		return a.picky()
	case work == chaostest.Tended:
		return a.tended()
	case work == chaostest.Exec:
		return a.visit()
	case work == chaostest.Backup:
		a.backUp(stage)
	case work == chaostest.Burst:
		a.say(chaostest.Makes, "shard"+env("SHARD"), 0)
	case work == chaostest.List:
		name := "shard" + env("SHARD")
		a.say(chaostest.Makes, name, 0)
		for a.api.Output(ctx, name, string(chaostest.Sign(a.fence, []byte(chaostest.SumOf([]byte(env("ITEM"))))))) != nil {
			time.Sleep(stepTime)
		}
	case work == chaostest.Cards:
		time.Sleep(2 * stepTime)
	case work == chaostest.Scheduled:
		planned, err := time.Parse(time.RFC3339, env("SCHEDULED_FOR"))
		a.say(chaostest.RunsAt, "", planned.Unix())
		return err
	case work == chaostest.Follower:
		a.say(chaostest.RunsAfter, env("AFTER_JOB_ID"), 0)
	}
	return nil
}

// steps saves a checkpoint after each step, and goes on if that is not confirmed soon.
func (a *attempt) steps(ctx context.Context, done, total int64) error {
	name := "shard" + env("SHARD")
	a.say(chaostest.Makes, name, 0)
	if err := exec.Command("setsid", "sleep", "1d").Start(); err != nil { // lanjobs must end this process too
		return err
	}
	for n := done + 1; n <= total; n++ {
		compute()
		a.say(chaostest.Saving, "", n)
		soon, cancel := context.WithTimeout(ctx, 4*stepTime)
		if _, err := a.api.SaveCheckpoint(soon, strconv.AppendInt(nil, n, 10)); err == nil {
			a.say(chaostest.Saved, "", n)
		}
		cancel()
		if n%3 == 0 {
			a.add(ctx, fmt.Sprintf("%d.%d", uint64(a.fence), n))
		}
	}
	for a.api.Output(ctx, name, env("FENCE")) != nil {
		time.Sleep(stepTime)
	}
	return nil
}

// add appends a word to the job's list with a conditional write. It gives up on any error but a conflict.
func (a *attempt) add(ctx context.Context, word string) {
	a.say(chaostest.Adding, word, 0)
	for {
		words, version, err := a.list(ctx)
		if err == nil {
			_, err = a.api.StatePut(ctx, "list", []byte(strings.Join(append(words, word), " ")), &version)
		}
		if err == nil {
			a.say(chaostest.Added, word, 0)
		}
		if !errors.Is(err, task.ErrConflict) {
			return
		}
	}
}

func (a *attempt) list(ctx context.Context) (words []string, version uint64, err error) {
	text, version, err := a.api.StateGet(ctx, "list")
	if errors.Is(err, task.ErrNotFound) {
		return nil, 0, nil
	}
	return strings.Fields(string(text)), version, err
}

// mix turns in/X into mid/X in the first stage, and mid/X into out/X in the second.
func (a *attempt) mix(first bool) error {
	input, err1 := os.ReadFile(env("ITEM"))
	key, err2 := readKey()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	name := "mid/" + env("ITEM_NAME")
	if !first {
		var maker task.Fence
		maker, input = chaostest.Unsign(input)
		a.say(chaostest.Reads, name, int64(maker))
		name = "out/" + env("ITEM_NAME")
	}
	return a.make(name, chaostest.Mix(input, key))
}

// readKey joins the files of the folder key.
func readKey() (key []byte, err error) {
	parts, err := os.ReadDir("key")
	for _, p := range parts {
		part, failed := os.ReadFile("key/" + p.Name())
		key, err = append(key, part...), cmp.Or(err, failed)
	}
	return key, err
}

// make writes a result file in two halves, so that a fault can leave one of them. It syncs nothing.
func (a *attempt) make(name string, payload []byte) error {
	a.say(chaostest.Makes, name, 0)
	content := chaostest.Sign(a.fence, payload)
	if err := errors.Join(os.MkdirAll(path.Dir(name), 0o700), os.WriteFile(name, content[:len(content)/2], 0o600)); err != nil {
		return err
	}
	compute()
	return os.WriteFile(name, content, 0o600)
}

func (a *attempt) batch(ctx context.Context) error {
	item, more, err := a.api.Next(ctx)
	for more {
		name := "out/" + item
		if err := a.make(name, []byte(item)); err != nil {
			return err
		}
		a.say(chaostest.Finishing, name, 0)
		if item, more, err = a.api.Next(ctx); more { // the last item is finished with its attempt
			a.say(chaostest.Finished, name, 0)
		}
	}
	return err
}
