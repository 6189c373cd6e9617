package follow

import (
	"net/url"
	"strconv"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// attemptsRead is how many failed attempts of a job are requested. Each costs a request, and a job may have a million.
const attemptsRead = 20

// WithFailedAttempts returns a display that also passes the first failed attempts of each job to look, until that reports that it has
// seen enough. It begins with apitype.JobView.Error, which may be older than the display.
func WithFailedAttempts(d Display, look func(j *apitype.JobView, item string, a *apitype.AttemptView) (enough bool)) Display {
	return &failedAttempts{Display: d, look: look, jobs: map[task.JobID]*attemptWatch{}}
}

type failedAttempts struct {
	Display
	look func(*apitype.JobView, string, *apitype.AttemptView) bool
	list shardLister
	jobs map[task.JobID]*attemptWatch
}

// attemptWatch is what a failedAttempts knows about one job.
type attemptWatch struct {
	unread []ShardKey // the shards that have failed since the last update
	noted  int        // how many have ever been in unread
	seen   map[task.Fence]bool
	isDone bool
}

func (f *failedAttempts) watchOf(job task.JobID) *attemptWatch {
	if f.jobs[job] == nil {
		f.jobs[job] = &attemptWatch{seen: map[task.Fence]bool{}}
	}
	return f.jobs[job]
}

func (f *failedAttempts) open(list shardLister) {
	f.list = list
	f.Display.open(list)
}

func (f *failedAttempts) event(e task.Event) {
	f.Display.event(e)
	isOwnEnd := e.End == task.EndExited || e.End == task.EndStartFailed || e.End == task.EndSetupFailed || e.End == task.EndBadResults
	if e.Kind != task.EventLeaseRelease || !isOwnEnd || e.To == task.ShardSucceeded.String() {
		return
	}
	w := f.watchOf(e.Job)
	shards := ShardsOf(e)
	if len(shards) > 0 && w.noted < attemptsRead {
		w.unread = append(w.unread, shards[0])
		w.noted++
	}
}

func (f *failedAttempts) update(jobs []apitype.JobView) {
	f.Display.update(jobs)
	for i := range jobs {
		j := &jobs[i]
		w := f.watchOf(j.ID)
		if j.Error != nil && j.Error.Job == j.ID && !j.Error.IsOvercome() {
			f.pass(j, j.Error.Item, &j.Error.Attempt)
		}
		for _, shard := range w.unread {
			if !w.isDone {
				f.read(j, shard)
			}
		}
		w.unread = nil
	}
}

// read passes on the failed attempts of a shard, unless it has succeeded since.
func (f *failedAttempts) read(j *apitype.JobView, shard ShardKey) {
	for _, v := range f.list(j.ID, url.Values{"stage": {shard.Stage}, "shards": {strconv.Itoa(shard.Shard)}, "attempts": {"1"}}) {
		if v.State == task.ShardSucceeded.String() {
			continue
		}
		for i, a := range v.History {
			if a.Reason != "" { // it has ended
				f.pass(j, v.Item, &v.History[i])
			}
		}
	}
}

func (f *failedAttempts) pass(j *apitype.JobView, item string, a *apitype.AttemptView) {
	w := f.watchOf(j.ID)
	if !w.isDone && !w.seen[a.Fence] {
		w.seen[a.Fence] = true
		w.isDone = f.look(j, item, a)
	}
}
