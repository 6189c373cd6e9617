package cli

import (
	"encoding/json"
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

	"lanjobs/cli/exit"
	"lanjobs/task"
	"lanjobs/transport"
)

// printingJob plays a job of one stage, whose task prints each number of its range. The fake API's lock guards it.
type printingJob struct {
	api     *fakeAPI
	job     *fakeJob
	logs    map[string]*printedLog // by shard/attempt
	unheard func() bool            // reports whether the next event is missed
	fence   task.Fence
	retries []transport.RetryBody

	unnumbered bool // grants do not name their attempt, like those of several shards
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

// printing returns a bench with the job file count.yaml. play runs when the job is submitted, and again after each retry.
func printing(t *testing.T, keys string, play func(*printingJob)) (*bench, *printingJob) {
	b := newBench(t)
	b.write("count.yaml", "{name: count, run: count, shards: {range: 0-39, size: 10}, "+keys+"}")
	p := &printingJob{api: b.api, logs: map[string]*printedLog{}, unheard: func() bool { return false }}
	b.api.onSubmit = func(j *fakeJob) {
		b.api.change(func() {
			p.job, j.view.State = j, task.JobRunning
			for k := range int64(4) {
				p.add(10*k, 10*k+10)
			}
		})
		play(p)
	}
	b.api.mux.HandleFunc("GET /v1/jobs/{ref}/shards/main/{n}/attempts/{k}/log", p.serveLog)
	b.api.mux.HandleFunc("GET /v1/jobs/{ref}/shards/main/{n}", b.api.locked(func(r *http.Request) any { return p.job.shards[atoi(r.PathValue("n"))] }))
	b.api.mux.HandleFunc("POST /v1/jobs/j000001/retry", b.api.locked(func(r *http.Request) any {
		var body transport.RetryBody
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil || !body.All || !p.job.view.State.Final() || len(body.Shards) == 0 {
			t.Errorf("retry of a job that is %s: %+v, %v", p.job.view.State, body, err)
		}
		p.retries, p.job.view.State, p.job.view.Stages[0].State = append(p.retries, body), task.JobRunning, "open"
		for _, r := range body.Shards {
			p.job.shards[r.First].State, p.job.shards[r.First].Batch = "pending", nil
		}
		go play(p)
		return p.job.view
	}))
	return b, p
}

func (p *printingJob) add(from, to int64) *task.ShardView {
	p.job.shards = append(p.job.shards, task.ShardView{Stage: "main", Shard: len(p.job.shards), State: "pending", Range: &task.ShardRange{Start: from, End: to}})
	return &p.job.shards[len(p.job.shards)-1]
}

func (p *printingJob) emit(k int, e task.Event) {
	if e.Stage, e.Shards, e.Execution = "main", strconv.Itoa(k), p.job.shards[k].Fence.Execution(); !p.unheard() {
		p.api.emit(p.job, e)
	}
}

func (p *printingJob) log(k int) *printedLog {
	return p.logs[fmt.Sprintf("%d/%d", k, p.job.shards[k].Attempt)]
}

func (p *printingJob) grant(k int) {
	v := &p.job.shards[k]
	p.fence++
	v.State, v.Attempt, v.Fence = "running", v.Attempt+1, p.fence
	p.logs[fmt.Sprintf("%d/%d", k, v.Attempt)] = &printedLog{fence: v.Fence, text: numbers(v.Range.Start, v.Range.Start+1)}
	if p.unnumbered {
		p.emit(k, task.Event{Kind: task.EventLeaseGrant})
	} else {
		p.emit(k, task.Event{Kind: task.EventLeaseGrant, Attempt: v.Attempt})
	}
}

// release ends an attempt. One that succeeds has printed its whole range.
func (p *printingJob) release(k int, to string, fault logFault) {
	v, log := &p.job.shards[k], p.log(k)
	if v.State, log.ended, log.fault = to, true, fault; to == "succeeded" {
		log.text = numbers(v.Range.Start, v.Range.End)
	}
	p.emit(k, task.Event{Kind: task.EventLeaseRelease, To: to})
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
	done.State, done.Fence, done.Batch = "succeeded", v.Fence, &task.BatchView{Start: v.Range.Start, DoneIn: &k}
	p.emit(done.Shard, task.Event{Kind: task.EventShardState, From: "running", To: "succeeded"})
	if v.Range = (&task.ShardRange{Start: hand, End: v.Range.End}); to == "failed" {
		p.add(hand+1, v.Range.End)
		v.Range.End = hand + 1
	}
	v.History = append(v.History, task.AttemptView{Attempt: v.Attempt, Fence: v.Fence, State: string(end)})
	p.job.shards[k] = v
	p.release(k, to, fault)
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
	p.api.mu.Lock()
	defer p.api.mu.Unlock()
	log, from := p.logs[r.PathValue("n")+"/"+r.PathValue("k")], atoi(r.FormValue("from"))
	if log == nil || log.fault == logDeleted {
		fail(w, task.NewProblem(task.ErrNotFound, "nas no longer has it", ""))
		return
	} else if log.fault == machineOff {
		fail(w, task.NewProblem(task.ErrNoLeader, "nas does not answer", ""))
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

// Whatever happens to attempts, ranges, logs and events, each number is printed once and in order.
func TestKeepOrderInRandomHistories(t *testing.T) {
	reruns := 0
	for seed := range uint64(40) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			b, p := printing(t, "", func(p *printingJob) {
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
						case dice < 5 && len(p.retries) == 0:
							p.release(k, "succeeded", logFault(random.IntN(int(logFaults))))
						default:
							p.release(k, "succeeded", noFault)
						}
						if over = len(p.open()) == 0; !over {
							pause = time.Duration(random.IntN(900)) * time.Millisecond
						}
					})
					time.Sleep(pause)
				}
			})
			p.unnumbered = seed%3 > 0
			p.unheard = func() bool { return seed%2 == 0 && random.IntN(5) == 0 }
			if code := b.run("run", "-k", "count.yaml"); code != exit.Done || b.out.String() != numbers(0, 40) {
				t.Errorf("seed %d: exit %d, stdout %q, stderr:\n%s", seed, code, b.out, b.err)
			}
			reruns += len(p.retries)
		})
	}
	if reruns == 0 {
		t.Error("no history has lost the output of a finished shard")
	}
}

func TestKeepOrderWhenOutputIsLost(t *testing.T) {
	without := numbers(0, 10) + numbers(20, 40)
	for name, c := range map[string]struct {
		keys      string
		lostTries int // so many attempts of shard 1 lose their output
		retries   int
		out       string
	}{
		"the shard runs again":         {"", 1, 1, numbers(0, 40)},
		"that does not help":           {"", 9, 2, without},
		"it must not run twice":        {"retry: {lease_losses: 1}", 1, 0, without},
		"its key says that it has run": {"idempotency_key: once", 1, 0, without},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, p := printing(t, c.keys, backwards(func(shard, attempt int) (string, logFault) {
					if shard == 1 && attempt <= c.lostTries {
						return "succeeded", machineOff
					}
					return "succeeded", noFault
				}))
				code := b.run("run", "-k", "count.yaml")
				said := strings.Contains(b.err.String(), "the output of main/1 is incomplete: nas does not answer")
				if whole := c.out != without; b.out.String() != c.out || (code == exit.Done) != whole || said == whole || len(p.retries) != c.retries {
					t.Errorf("exit %d after %d retries, stdout %q, stderr:\n%s", code, len(p.retries), b.out, b.err)
				}
				for _, r := range p.retries {
					if !slices.Equal(r.Shards, []task.Range{{First: 1, Last: 1}}) {
						t.Errorf("ran again: %v", r.Shards)
					}
				}
			})
		})
	}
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
	})
}

func TestOutputOfFinishedItems(t *testing.T) {
	for name, c := range map[string]struct {
		to      string
		end     task.End
		fault   logFault
		inOrder string
		note    bool // with -k
		missing bool // without -k
	}{
		"an item fails":                    {"failed", task.EndExited, noFault, numbers(0, 13) + "half " + numbers(14, 40), false, false},
		"the shard moves":                  {"pending", task.EndDrained, noFault, numbers(0, 13) + "half " + numbers(13, 40), true, false},
		"the machine loses its network":    {"pending", task.EndLeaseExpired, noFault, numbers(0, 40), false, false},
		"the machine loses power for good": {"pending", task.EndLeaseExpired, machineOff, numbers(0, 40), false, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				play := func(p *printingJob) {
					p.api.change(func() {
						if len(p.retries) == 0 {
							p.grant(1)
							p.stopAt(1, 13, c.to, c.end, c.fault)
						}
					})
					backwards(succeeds)(p)
				}
				b, _ := printing(t, "", play)
				code := b.run("run", "-k", "count.yaml")
				if b.out.String() != c.inOrder || (code == exit.Bad) != (c.to == "failed") || strings.Contains(b.err.String(), "item in hand") != c.note {
					t.Errorf("with -k: exit %d, stdout %q, stderr:\n%s", code, b.out, b.err)
				}
				b, _ = printing(t, "", play)
				if code := b.run("run", "--shards", "4", "--", "count"); (code == exit.Bad) != (c.to == "failed") ||
					strings.Contains(b.err.String(), "is incomplete") != c.missing || strings.Contains(b.err.String(), "not that of one run") {
					t.Errorf("without -k: exit %d, stderr:\n%s", code, b.err)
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
		if b.expect(exit.Done, "run", "-k", "count.yaml"); b.out.String() != numbers(0, 40) || len(p.retries) > 0 {
			t.Errorf("stdout %q after %d retries", b.out, len(p.retries))
		}
	})
}

// A member that has lost its leader answers from its own copy of the ledger, which may be older than what the command has seen.
func TestKeepOrderIgnoresAnOldCopyOfTheLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, p := printing(t, "", backwards(succeeds))
		until := time.Now().Add(time.Minute)
		b.api.mux.HandleFunc("GET /v1/jobs/j000001/shards", func(w http.ResponseWriter, r *http.Request) {
			if time.Now().After(until) {
				b.api.locked(func(r *http.Request) any { return b.api.listShards(p.job, r) })(w, r)
				return
			}
			w.Header().Set(transport.HeaderStale, "5")
			reply(w, task.List[task.ShardView]{})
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
