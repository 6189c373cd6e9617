package api

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/logs"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

var shardStates = []string{view.StateWaiting, task.ShardPending.String(), view.StateBackoff, task.ShardAssigned.String(), task.ShardRunning.String(),

	task.ShardSucceeded.String(), task.ShardFailed.String(), task.ShardCancelled.String(), view.StateSkipped}

// shardHandlers show the shards of a job, and why they do not run.
type shardHandlers struct {
	ledger ledgerAccess
	logs   *logs.Reader
}

// shardQuery selects shards of a job and the level of detail.
type shardQuery struct {
	stage         string
	shards        []task.Range
	states        []string
	attempts, why bool
	limit         int
	after         task.ShardRef // Stage -1: from the beginning
}

func readShardQuery(q *request) (s shardQuery, err error) {
	s.stage, s.after.Stage = q.query.Get("stage"), -1
	if s.shards, err = q.ranges("shards"); err != nil {
		return s, err
	}
	if s.states, err = q.list("state", shardStates); err != nil {
		return s, err
	}
	if s.attempts, err = q.flag("attempts"); err != nil {
		return s, err
	}
	if s.why, err = q.flag("why"); err != nil {
		return s, err
	}
	if text := q.query.Get("after"); text != "" {
		stage, shard, _ := strings.Cut(text, ".")
		var err1, err2 error
		s.after.Stage, err1 = strconv.Atoi(stage)
		s.after.Shard, err2 = strconv.Atoi(shard)
		if err1 != nil || err2 != nil || s.after.Stage < 0 {
			return s, view.Invalid("after "+view.Quote(text)+" is not the next value of a previous page", "")
		}
	}
	s.limit, err = q.page()
	return s, err
}

// get answers GET /v1/jobs/{ref}/shards/{stage}/{n}: one shard in full, with its attempts and why it does not run.
func (h *shardHandlers) get(_ context.Context, q *request) (*reply, error) {
	n, err := q.shardNumber()
	if err != nil {
		return nil, err
	}
	var out task.ShardView
	err = find(h.ledger.look, q, view.FindJob, func(v *view.View, j *fsm.Job) error {
		i, err := view.FindStage(j, q.value("stage"))
		if err != nil {
			return err
		}
		if _, err := view.FindShard(j, i, n); err != nil {
			return err
		}
		out = v.ShardView(j, i, n, true)
		out.Why, _ = v.Why().Stage(j, i).Shard(n)
		return nil
	})
	return ok(out, err)
}

func (q *request) shardNumber() (int, error) {
	n, err := strconv.Atoi(q.value("n"))
	if err != nil {
		return 0, view.Invalid("shard "+view.Quote(q.value("n"))+" is not a number", "")
	}
	return n, nil
}

// list answers GET /v1/jobs/{ref}/shards. A page ends early when its shards are large.
func (h *shardHandlers) list(_ context.Context, q *request) (*reply, error) {
	s, err := readShardQuery(q)
	if err != nil {
		return nil, err
	}
	out := task.List[task.ShardView]{Kind: "ShardList", Items: []task.ShardView{}}
	err = find(h.ledger.look, q, view.FindJob, func(v *view.View, j *fsm.Job) error {
		out.Index = v.Index
		wanted, err := view.ShardWanted(j, s.stage, s.shards)
		if err != nil {
			return err
		}
		bytes := 0
		for i := max(s.after.Stage, 0); i < len(j.Stages); i++ {
			first := 0
			if i == s.after.Stage {
				first = max(s.after.Shard+1, 0)
			}
			reasons := v.Why().Stage(j, i)
			for k := first; k < j.Stages[i].Len(); k++ {
				sh := j.Stages[i].At(k)
				if !wanted(i, k) || len(s.states) > 0 && !slices.Contains(s.states, v.ShardState(j, i, sh)) {
					continue
				}
				if len(out.Items) >= s.limit || bytes > pageBytes {
					out.Next = last(j, out.Items)
					return nil
				}
				one := v.ShardView(j, i, k, s.attempts)
				if s.why {
					one.Why, _ = reasons.Shard(k)
				}
				out.Items = append(out.Items, one)
				bytes += view.Weigh(&one)
			}
		}
		return nil
	})
	return ok(out, err)
}

// last returns the cursor for the next page.
func last(j *fsm.Job, items []task.ShardView) string {
	s := &items[len(items)-1]
	return fmt.Sprintf("%d.%d", j.Spec.Stage(s.Stage), s.Shard)
}

// why answers GET /v1/jobs/{ref}/why.
func (h *shardHandlers) why(_ context.Context, q *request) (*reply, error) {
	s, err := readShardQuery(q)
	if err != nil {
		return nil, err
	}
	out := task.List[transport.WhyView]{Kind: "WhyList"}
	err = find(h.ledger.look, q, view.FindJob, func(v *view.View, j *fsm.Job) error {
		out.Index = v.Index
		wanted, err := view.ShardWanted(j, s.stage, s.shards)
		if err == nil {
			out.Items = v.Why().Job(j, wanted)
		}
		return err
	})
	return ok(out, err)
}

// log answers GET …/attempts/{k}/log: it asks the machine that ran the attempt.
func (h *shardHandlers) log(ctx context.Context, q *request) (*reply, error) {
	r, err := logRequest(q)
	if err != nil {
		return nil, err
	}
	k, err := strconv.Atoi(q.value("k"))
	if err != nil || k < 0 {
		return nil, view.Invalid("attempt "+view.Quote(q.value("k"))+" is not a number from 0 on (0 is the newest)", "")
	}
	shard, err := q.shardNumber()
	if err != nil {
		return nil, err
	}
	var p logs.Place
	err = find(h.ledger.look, q, view.FindJob, func(v *view.View, j *fsm.Job) (err error) {
		p, err = logs.Find(v, j, q.value("stage"), shard, k)
		return err
	})
	if err != nil {
		return nil, err
	}
	piece, note, err := h.logs.Read(ctx, r, &p)
	if err != nil {
		return nil, err
	}
	rep := textReply(piece.Data).
		set(transport.HeaderLogFrom, strconv.FormatInt(piece.From, 10)).
		set(transport.HeaderLogNext, strconv.FormatInt(piece.Next, 10)).
		set(transport.HeaderLogDone, strconv.FormatBool(piece.Done)).
		set(transport.HeaderLogAttempt, string(r.Execution))
	if note != "" {
		rep.set(transport.HeaderLogCopy, note)
	}
	return rep, nil
}

func logRequest(q *request) (*transport.LogRequest, error) {
	r := &transport.LogRequest{Stream: q.query.Get("stream"), Hold: task.MillisOf(q.hold)}
	if r.Stream != "" && r.Stream != "stdout" && r.Stream != "stderr" {
		return nil, view.Invalid("stream "+view.Quote(r.Stream)+" is neither stdout nor stderr", "leave it out for both as they were written")
	}
	var err error
	if r.Tail, err = q.count("tail", 0, 1_000_000); err != nil {
		return nil, err
	}
	if r.Limit, err = q.count("limit", maxLogPiece, maxLogPiece); err != nil {
		return nil, err
	}
	for name, at := range map[string]*int64{"from": &r.From, "to": &r.To} {
		text := q.query.Get(name)
		if text == "" {
			continue
		}
		if *at, err = strconv.ParseInt(text, 10, 64); err != nil || *at < 0 {
			return nil, view.Invalid(name+" "+view.Quote(text)+" is not a number of bytes", "")
		}
		if name == "from" && r.Tail > 0 {
			return nil, view.Invalid("from and tail exclude each other", "")
		}
		if name == "to" && r.Tail == 0 {
			return nil, view.Invalid("to needs tail", "tail=20&to=N are the 20 lines before byte N")
		}
	}
	r.Times = q.query.Get("times")
	if _, err := time.Parse("Z07:00", r.Times); err != nil && r.Times != "" {
		return nil, view.Invalid("times "+view.Quote(r.Times)+" is not a time zone", "write Z or +01:00")
	}
	return r, nil
}

// Numbers of lines that a search returns.
const (
	foundLines = 200 // by default
	maxFound   = 1000
)

// grep answers GET …/grep. Each machine searches the output that it has, so that only what was found is sent.
func (h *shardHandlers) grep(ctx context.Context, q *request) (*reply, error) {
	text := q.query.Get("q")
	if text == "" {
		return nil, view.Invalid("q is missing: the text to search for", "")
	}
	limit, err := q.count("limit", foundLines, maxFound)
	if err != nil {
		return nil, err
	}
	shards, err := q.ranges("shards")
	if err != nil {
		return nil, err
	}
	s := h.logs.Search(text, limit)
	err = find(h.ledger.look, q, view.FindJob, func(v *view.View, j *fsm.Job) error {
		return s.Collect(v, j, q.query.Get("stage"), shards)
	})
	if err != nil {
		return nil, err
	}
	return ok(s.Run(ctx))
}
