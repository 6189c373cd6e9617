package clustertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

const badItem = "bad"

// takeItems is the process of a batch. Its output for an item is the item and its own fence.
func (p *process) takeItems() task.Outcome {
	step := task.Step{Position: p.a.Range.Start}
	for p.pause(3 * time.Second); ; step.Position++ {
		got, err := p.next(step)
		if err != nil {
			return task.Outcome{End: task.EndLeaseLost}
		}
		if step.Position >= got.Range.End {
			p.outputs = step.Outputs
			return task.Outcome{End: task.EndExited}
		}
		if !p.pause(time.Second) {
			return task.Outcome{End: task.EndLeaseLost}
		}
		p.r.m.c.oracle.worksOn(p, step.Position)
		if got.Item == badItem {
			return task.Outcome{End: task.EndExited, ExitCode: task.DataError}
		}
		step.Outputs = []task.KV{{Name: "made", Value: fmt.Sprint(got.Item, " ", p.a.Fence)}}
	}
}

// pause works for a while. It returns false if the process is over.
func (p *process) pause(d time.Duration) bool {
	select {
	case <-p.r.ctx.Done():
	case <-p.r.m.clock.After(d):
	}
	awake := p.r.awaitTurn()
	p.r.mu.Lock()
	defer p.r.mu.Unlock()
	return awake && !p.over
}

// next repeats its request until it gets an answer, as lanjobs task next does.
func (p *process) next(step task.Step) (task.Handout, error) {
	for {
		ctx, cancel := context.WithTimeout(p.r.ctx, 2*time.Second)
		got, err := p.r.worker.Backend().Next(ctx, &p.a, step)
		if cancel(); err == nil || errors.Is(err, task.ErrStaleFence) || !p.pause(200*time.Millisecond) {
			return got, err
		}
	}
}

// worksOn notes that a process has worked on an item.
func (o *oracle) worksOn(p *process, position int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.worked[p.a.Fence] = append(o.worked[p.a.Fence], position)
}

// See "each item counts once" in docs/internals/laws.md.
func TestStormsLoseNoItem(t *testing.T) {
	tier.Slow(t)
	for seed := range int64(tier.Seeds(t, 4)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewSource(seed))
			runSeed(t, seed, 3, func(c *cluster) { c.rough, c.rand = true, r }, func(c *cluster) {
				st := stage("a", 3, []task.Millis{5, 10}[seed%2]*task.Second)
				st.Size, st.Items, st.Success = 40, task.Map(r.Perm(120), strconv.Itoa), task.Success{Count: 118}
				st.Items[r.Intn(60)], st.Items[60+r.Intn(60)] = badItem, badItem
				id := c.submit("j1", st)
				c.storm(r, 60*time.Second)
				c.until(10*time.Minute, "the job has ended", func() bool { return c.state(id).Final() })
				c.checkItems(id, st.Items)
			})
		})
	}
}

// checkItems checks that each good item has one output, and that of all the items on which an attempt has worked, only its last can have
// been in vain.
func (c *cluster) checkItems(id task.JobID, items []string) {
	var made []string
	c.until(time.Minute, "a leader knows the end", func() (known bool) {
		if l := c.leader(); l != nil {
			l.core.Ledger.Read(func(s *fsm.State) {
				j := s.Jobs.Get(id)
				for _, k := range j.InOrder(0) {
					if known = j.State.Final(); known && j.Shard(0, k).State == task.ShardSucceeded {
						made = append(made, strings.Split(j.Shard(0, k).Outputs()[0].Value, "\n")...)
					} else if known {
						made = append(made, badItem)
					}
				}
			})
		}
		return known
	})
	if got := task.Map(made, func(line string) string { return strings.Fields(line)[0] }); !slices.Equal(got, items) || c.state(id) != task.JobPartial {
		c.t.Fatalf("the job is %s with\n%q, not\n%q", c.state(id), got, items)
	}
	c.oracle.mu.Lock()
	defer c.oracle.mu.Unlock()
	for fence, positions := range c.oracle.worked {
		for _, at := range positions[:len(positions)-1] {
			if made[at] != fmt.Sprint(items[at], " ", fence) {
				c.t.Errorf("attempt %d has finished item %d, but the output is %q", fence, at, made[at])
			}
		}
	}
}
