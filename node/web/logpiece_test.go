package web

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/stream"
)

// fakeLog says what has happened to the output of an attempt.
type fakeLog struct {
	ended, cut, away bool
	dropFrom, dropTo int    // the middle that its machine has dropped
	more             string // what the task prints before each request
}

// print adds to the output of each attempt.
func (a *fakeAPI) print(text string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.printed += text
}

// serveStream makes a page of the real stream, for a job of four shards that have all printed a.printed.
func (a *fakeAPI) serveStream(w http.ResponseWriter, r *http.Request) {
	number := func(name string) int { n, _ := strconv.Atoi(r.FormValue(name)); return n }
	q := stream.Query{Stage: r.FormValue("stage"), Attempt: number("attempt"), Tail: number("tail"), From: int64(number("from")), Limit: number("limit"),
		Times: r.FormValue("times"), InOrder: r.FormValue("in_order") != "", GiveUp: r.FormValue("give_up") != "", Streams: []string{""}}
	q.Shards, _ = task.ParseRanges(r.FormValue("shards"))
	a.mu.Lock()
	a.printed += a.log.more
	source := fakeSource{a.log, cmp.Or(q.Stage, "segments"), cmp.Or(a.printed, "frame 12\n")}
	a.mu.Unlock()
	page, err := stream.Next(r.Context(), source, q, r.FormValue("after"))
	if err != nil {
		transport.WriteProblem(w, r, err)
		return
	}
	_ = json.NewEncoder(w).Encode(page)
}

// fakeSource implements stream.Source and stream.Job.
type fakeSource struct {
	fakeLog
	stage, text string
}

func (s fakeSource) Look(_ context.Context, f func(stream.Job)) error { f(s); return nil }
func (s fakeSource) Unseen(int, int, uint64) uint64                   { return 0 }
func (s fakeSource) Glance(_, k int) (string, int64)                  { return s.Shard(0, k).State, int64(k) }
func (s fakeSource) Outline() stream.Outline {
	return stream.Outline{Stages: []stream.Stage{{Name: s.stage, Shards: 4}}}
}

func (s fakeSource) Shard(_, k int) stream.Shard {
	state, fence := map[bool]string{false: "running", true: "succeeded"}[s.ended], task.Fence(10+k)
	return stream.Shard{State: state, Fence: fence, Attempts: []stream.Attempt{{Number: 1, Fence: fence - 5, State: "failed"}, {Number: 2, Fence: fence, State: state}}}
}

func (s fakeSource) Read(_ context.Context, q *stream.Query, wants []stream.Want) []stream.Piece {
	return task.Map(wants, func(w stream.Want) (p stream.Piece) {
		if s.away {
			return stream.Piece{Err: task.NewProblem(task.ErrNoLeader, "nas does not answer.", "")}
		}
		from := int(w.From)
		if w.Tail > 0 && len(s.text) > q.Limit {
			from = len(s.text) - q.Limit + strings.IndexByte(s.text[len(s.text)-q.Limit:], '\n') + 1
		}
		if from >= s.dropFrom && from < s.dropTo {
			p.Dropped, from = int64(s.dropTo-from), s.dropTo
		}
		to := min(from+q.Limit, len(s.text))
		if from < s.dropFrom {
			to = min(to, s.dropFrom)
		}
		midLine := from > 0 && s.text[from-1] != '\n'
		for line := range strings.Lines(s.text[from:to]) {
			if q.Times != "" && !midLine {
				line = "2026-12-21T12:04:11.204Z " + line
			}
			p.Data, midLine = append(p.Data, line...), false
		}
		p.Next, p.Done = int64(to), s.ended && to == len(s.text)
		p.Cut = p.Done && s.cut
		return p
	})
}
