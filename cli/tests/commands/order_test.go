package commands

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// printingJob plays a job of one stage, whose task prints each number of its range. The fake API's lock guards it.
type printingJob struct {
	api   *fakeAPI
	job   *fakeJob
	logs  map[string]*printedLog // by shard/attempt
	fence task.Fence
}

type printedLog struct {
	fence task.Fence
	text  string
	ended bool
	fault logFault
}

// logFault says why a log cannot be had whole.
type logFault int

const (
	noFault logFault = iota
	machineOff
	logDeleted
	copyIsCut
	middleDropped
	logFaults
)

func numbers(from, to int64) (text string) {
	for n := from; n < to; n++ {
		text += fmt.Sprint(n, " ")
	}
	return text
}

// printing returns a fake machine with the job file count.yaml. play runs when the job is submitted.
func printing(t *testing.T, keys string, play func(*printingJob)) (*fakeMachine, *printingJob) {
	b := newFakeMachine(t)
	b.write("count.yaml", "{name: count, run: count, shards: {range: 0-39, size: 10}, "+keys+"}")
	p := &printingJob{api: b.api, logs: map[string]*printedLog{}}
	b.api.onSubmit = func(j *fakeJob) {
		b.api.change(func() {
			p.job, j.view.State = j, task.JobRunning
			for k := range int64(4) {
				p.add(10*k, 10*k+10)
			}
		})
		play(p)
	}
	b.api.HandleRaw(apitype.GetLog.Request, p.serveLog)
	b.api.HandleRaw(apitype.RetryJob.At("j000001").Request, func(http.ResponseWriter, *http.Request) { t.Error("the command has run a shard again") })
	return b, p
}

func (p *printingJob) add(from, to int64) *apitype.ShardView {
	p.job.shards = append(p.job.shards, apitype.ShardView{Stage: "main", Shard: len(p.job.shards), State: "pending", Range: &task.ShardRange{Start: from, End: to}})
	return &p.job.shards[len(p.job.shards)-1]
}

func (p *printingJob) log(k int) *printedLog {
	return p.logs[fmt.Sprintf("%d/%d", k, p.job.shards[k].Attempt)]
}

func (p *printingJob) grant(k int) {
	v := &p.job.shards[k]
	p.fence++
	v.State, v.Attempt, v.Fence = "running", v.Attempt+1, p.fence
	p.logs[fmt.Sprintf("%d/%d", k, v.Attempt)] = &printedLog{fence: v.Fence, text: numbers(v.Range.Start, v.Range.Start+1)}
	v.History = append(v.History, apitype.AttemptView{Attempt: v.Attempt, Fence: v.Fence, State: "running"})
}

// release ends an attempt. One that succeeds has printed its whole range.
func (p *printingJob) release(k int, to string, fault logFault) {
	v, log := &p.job.shards[k], p.log(k)
	if v.State, log.ended, log.fault = to, true, fault; to == "succeeded" {
		log.text = numbers(v.Range.Start, v.Range.End)
	}
	if v.History[len(v.History)-1].State = to; to == "pending" {
		v.History[len(v.History)-1].State = "failed"
	}
}

// split gives the second half of a range to a new shard.
func (p *printingJob) split(k int) {
	if r := *p.job.shards[k].Range; r.End-r.Start > 1 {
		middle := (r.Start + r.End) / 2
		p.job.shards[k].Range = &task.ShardRange{Start: r.Start, End: middle}
		p.add(middle, r.End)
	}
}

// stopAt ends an attempt that takes its numbers one by one, while it has one of them in hand. As in the ledger, the finished numbers
// become a new shard, and after a failure the rest becomes another.
func (p *printingJob) stopAt(k int, hand int64, to string, end task.End, fault logFault) {
	v := p.job.shards[k]
	p.log(k).text = numbers(v.Range.Start, hand) + "half "
	done := p.add(v.Range.Start, hand)
	done.State, done.Fence, done.Batch = "succeeded", v.Fence, &apitype.BatchView{Start: v.Range.Start, DoneIn: &k}
	if v.Range = (&task.ShardRange{Start: hand, End: v.Range.End}); to == "failed" {
		p.add(hand+1, v.Range.End)
		v.Range.End = hand + 1
	}
	v.Batch = &apitype.BatchView{Start: hand}
	p.job.shards[k] = v
	if p.release(k, to, fault); end != task.EndExited {
		v.History[len(v.History)-1].State = string(end)
	}
}

// open returns the shards that have not ended. If there are none, it ends the job.
func (p *printingJob) open() (shards []int) {
	state := task.JobSucceeded
	p.job.view.Shards.Succeeded = 0
	for k, v := range p.job.shards {
		switch v.State {
		case "succeeded":
			p.job.view.Shards.Succeeded++
		case "failed":
			state = task.JobFailed
		default:
			shards = append(shards, k)
		}
	}
	if len(shards) == 0 {
		p.job.view.State, p.job.view.Stages[0].State = state, string(state)
	}
	return shards
}

// backwards returns a play in which the open shards run one after the other, the last first. end says how an attempt ends.
func backwards(end func(shard, attempt int) (to string, fault logFault)) func(*printingJob) {
	return func(p *printingJob) {
		for over := false; !over; {
			time.Sleep(time.Second)
			p.api.change(func() {
				if open := p.open(); len(open) > 0 {
					k := slices.Max(open)
					p.grant(k)
					to, fault := end(k, p.job.shards[k].Attempt)
					p.release(k, to, fault)
				}
				over = len(p.open()) == 0
			})
		}
	}
}

func (p *printingJob) serveLog(w http.ResponseWriter, r *http.Request) {
	p.api.Lock()
	defer p.api.Unlock()
	log, from := p.logs[r.PathValue("n")+"/"+r.PathValue("k")], atoi(r.FormValue("from"))
	if log == nil || log.fault == logDeleted {
		transport.WriteProblem(w, r, task.NewProblem(task.ErrNotFound, "nas no longer has it", ""))
		return
	} else if log.fault == machineOff {
		transport.WriteProblem(w, r, task.NewProblem(task.ErrNoLeader, "nas does not answer", ""))
		return
	}
	text, h := log.text, w.Header()
	if r.FormValue("stream") == "stderr" {
		text = ""
	}
	if log.fault == copyIsCut {
		text = text[:min(len(text), 1)]
		h.Set(transport.HeaderLogCopy, "This is a copy.")
	}
	data := text[min(from, len(text)):]
	if log.fault == middleDropped && data != "" {
		data = task.DroppedNote(int64(len(data)))
	}
	h.Set(transport.HeaderLogAttempt, string(log.fence.Execution()))
	h.Set(transport.HeaderLogNext, strconv.Itoa(len(text)))
	h.Set(transport.HeaderLogDone, strconv.FormatBool(log.ended))
	h.Set(transport.HeaderLogCut, strconv.FormatBool(log.fault == copyIsCut))
	_, _ = io.WriteString(w, data)
}

// Whatever happens to attempts, ranges and the logs of failed attempts, each number is printed once and in order.
func TestKeepOrderInRandomHistories(t *testing.T) {
	tier.Slow(t)
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			b, _ := printing(t, "", func(p *printingJob) {
				for over := false; !over; {
					pause := time.Duration(0)
					p.api.change(func() {
						open := p.open()
						switch k, dice := open[random.IntN(len(open))], random.IntN(10); {
						case p.job.shards[k].State == "pending":
							p.grant(k)
						case dice < 2:
							p.split(k)
						case dice < 4:
							p.release(k, "pending", logFault(random.IntN(int(logFaults))))
						default:
							p.release(k, "succeeded", noFault)
						}
						if over = len(p.open()) == 0; !over {
							pause = time.Duration(random.IntN(300)) * time.Millisecond
						}
					})
					time.Sleep(pause)
				}
			})
			for _, line := range []string{"run -k count.yaml", "logs -k count", "logs -k -f count"} {
				if code := b.run(strings.Fields(line)...); code != exit.Done || b.out.String() != numbers(0, 40) {
					t.Errorf("seed %d, %s: exit %d, stdout %q, stderr:\n%s", seed, line, code, b.out, b.err)
				}
			}
		})
	}
}

func TestKeepOrderNamesLostOutputAndRunsNothingAgain(t *testing.T) {
	tier.Medium(t)
	for fault, says := range map[logFault]string{machineOff: "nas does not answer", logDeleted: "no longer has it", copyIsCut: "This is a copy", middleDropped: "middle is missing"} {
		synctest.Test(t, func(t *testing.T) {
			b, _ := printing(t, "", backwards(func(shard, _ int) (string, logFault) {
				if shard == 1 {
					return "succeeded", fault
				}
				return "succeeded", noFault
			}))
			for _, line := range []string{"run -q -k count.yaml", "logs -q -k count"} {
				b.expect(exit.Bad, strings.Fields(line)...)
				b.wants("stderr", b.err.String(), "the output of main/1 ")
				b.wants("stderr", b.err.String(), says)
				if out := b.out.String(); !strings.HasPrefix(out, numbers(0, 10)) || !strings.HasSuffix(out, numbers(20, 40)) {
					t.Errorf("%s: stdout %q", line, out)
				}
			}
		})
	}
}

func TestKeepOrderWaitsForAMachineThatComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, _ := printing(t, "", func(p *printingJob) {
			backwards(func(int, int) (string, logFault) { return "succeeded", machineOff })(p)
			time.Sleep(10 * time.Second)
			p.api.change(func() {
				for _, log := range p.logs {
					log.fault = noFault
				}
			})
		})
		if b.expect(exit.Done, "run", "-k", "count.yaml"); b.out.String() != numbers(0, 40) {
			t.Errorf("stdout %q", b.out)
		}
	})
}

func TestKeepOrderPrintsTheLastAttemptOfADeadShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, _ := printing(t, "", backwards(func(shard, attempt int) (string, logFault) {
			if shard == 2 {
				return []string{"pending", "failed"}[attempt-1], noFault
			}
			return "succeeded", noFault
		}))
		if b.expect(exit.Bad, "run", "-k", "count.yaml"); b.out.String() != numbers(0, 21)+numbers(30, 40) {
			t.Errorf("stdout %q", b.out)
		}
		b.expect(exit.Bad, "logs", "-k", "count")
		b.wants("stderr", b.err.String(), "main/2 is incomplete: the task has not succeeded")
		b.wants("stderr", b.err.String(), "try again: lanjobs retry j")
	})
}

// Below level 6, the items that an attempt has finished count even if it was killed.
func TestOutputOfFinishedItems(t *testing.T) {
	half := func(next int64) string { return numbers(0, 13) + "half " + numbers(next, 40) }
	for name, c := range map[string]struct {
		to        string
		end       task.End
		fault     logFault
		out, says string
		code      int
	}{
		"an item dies":            {"failed", task.EndExited, noFault, half(14), "failed", exit.Bad},
		"an item fails once":      {"pending", task.EndExited, noFault, half(13), "current item", exit.Done},
		"the shard moves":         {"pending", task.EndDrained, noFault, half(13), "a program's buffer", exit.Bad},
		"the machine loses power": {"pending", task.EndLeaseExpired, machineOff, numbers(0, 10) + numbers(13, 40), "main/1 is incomplete", exit.Bad},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, _ := printing(t, "", func(p *printingJob) {
					p.api.change(func() {
						p.grant(1)
						p.stopAt(1, 13, c.to, c.end, c.fault)
					})
					backwards(succeeds)(p)
				})
				if code := b.run("run", "-k", "count.yaml"); b.out.String() != c.out || code != c.code || !strings.Contains(b.err.String(), c.says) {
					t.Errorf("with -k: exit %d, stdout %q, stderr:\n%s", code, b.out, b.err)
				}
				b.run("logs", "-f", "count")
				if strings.Count(b.out.String(), "half") != strings.Count(c.out, "half") || strings.Contains(b.err.String(), "not that of one run") {
					t.Errorf("without -k: stdout %q, stderr:\n%s", b.out, b.err)
				}
			})
		})
	}
}

func succeeds(int, int) (string, logFault) { return "succeeded", noFault }

// A reader that sleeps must not keep the command from reading the logs, because their machines may be gone when it wakes.
func TestKeepOrderReadsAheadOfASlowReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, p := printing(t, "", backwards(succeeds))
		b.w.Screen.Stdout = writerFunc(func(data []byte) (int, error) {
			time.Sleep(time.Hour)
			b.api.change(func() { clear(p.logs) })
			return b.out.Write(data)
		})
		if b.expect(exit.Done, "run", "-k", "count.yaml"); b.out.String() != numbers(0, 40) {
			t.Errorf("stdout %q", b.out)
		}
	})
}

func TestKeepOrderEndsWhenItCannotWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, _ := printing(t, "", backwards(succeeds))
		b.w.Screen.Stdout = writerFunc(func([]byte) (int, error) { return 0, syscall.EPIPE })
		b.expect(141, "run", "-k", "count.yaml")

		b, _ = printing(t, "", backwards(succeeds))
		stuck := make(chan struct{})
		defer close(stuck)
		b.w.Screen.Stdout = writerFunc(func([]byte) (int, error) { <-stuck; return 0, io.ErrClosedPipe })
		b.expect(exit.TimedOut, "run", "-k", "--timeout", "1m", "count.yaml")

		b, _ = printing(t, "", backwards(succeeds))
		missing := filepath.Join(t.TempDir(), "missing")
		t.Setenv("TMPDIR", missing)
		t.Setenv("TMP", missing)
		b.expect(exit.Bad, "run", "-k", "count.yaml")
		b.wants("stderr", b.err.String(), "set TMPDIR")
		time.Sleep(time.Minute) // the job goes on
	})
}
