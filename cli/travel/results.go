package travel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/task"
)

// Results copies the results of a job into a folder.
type Results struct {
	Call   *command.Call
	Client *reach.Client
	Job    task.JobID
	Query  url.Values // chooses a stage and shards; empty = the results of the job
	Into   string
	Force  bool // replace files that differ
	Own    bool // the person has just submitted the job, so links in the folder may lead elsewhere
	// Rescue is the folder for results that Into cannot take, if nobody can fetch them later.
	Rescue string

	// Done are the results that are in the folder now.
	Done []task.ResultView

	mu     sync.Mutex
	copied map[string]task.ResultView // by name
}

func (r *Results) path() string { return "/v1/jobs/" + url.PathEscape(string(r.Job)) }

// Follow copies results as they appear, until stop is called. It shows errors; Finish tries those files again.
func (r *Results) Follow(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var following sync.WaitGroup
	following.Go(func() {
		tried := map[string]bool{}
		for succeeded := 0; reach.Wait(ctx, r.Call.Clock, time.Second) == nil; {
			var j task.JobView
			if r.Client.Get(ctx, r.path(), nil, &j) == nil && j.Shards.Succeeded != succeeded {
				succeeded = j.Shards.Succeeded
				if err := r.copyNew(ctx, tried); err != nil && ctx.Err() == nil {
					r.Call.Screen.Say("lanjobs: %v", err)
				}
			}
		}
	})
	return func() { cancel(); following.Wait() }
}

// Finish copies what is still missing. If the folder then has all results of a job that has ended, the cluster may clean them up.
func (r *Results) Finish(ctx context.Context) error {
	var before, after task.JobView
	if err := r.Client.Get(ctx, r.path(), nil, &before); err != nil {
		return err
	}
	if err := r.copyNew(ctx, map[string]bool{}); err != nil || len(r.Query) > 0 || before.Ended == nil {
		return err
	}
	// A retry may have made other results meanwhile. Errors do not matter here: the cluster then keeps the files until retain ends.
	if r.Client.Get(ctx, r.path(), nil, &after) == nil && after.Ended != nil && after.Ended.Equal(*before.Ended) {
		_ = r.Client.Try(ctx, reach.Request{Method: "POST", Path: r.path() + "/results/fetched"}, nil)
	}
	return nil
}

// copyNew copies the results whose names are not in tried. One that fails does not stop the others.
func (r *Results) copyNew(ctx context.Context, tried map[string]bool) error {
	var list task.List[task.ResultView]
	if err := r.Client.Get(ctx, r.path()+"/results", r.Query, &list); err != nil {
		return err
	}
	var downloads errgroup.Group
	downloads.SetLimit(atOnce)
	errs, first := make([]error, len(list.Items)), map[string]task.ResultView{}
	for i, v := range list.Items {
		if other, twice := first[v.Name]; !twice {
			first[v.Name] = v
		} else if other.Sum != v.Sum {
			errs[i] = task.NewProblem(task.ErrConflict, fmt.Sprintf("the stages %s and %s left different files of this name.", other.Stage, v.Stage),
				fmt.Sprintf("For the second one: lanjobs get %s/%s --into DIR", r.Job, v.Stage))
		}
		if !tried[v.Name] && ctx.Err() == nil {
			tried[v.Name] = true
			downloads.Go(func() error { errs[i] = r.copyOne(ctx, v); return nil })
		}
	}
	_ = downloads.Wait()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return r.failure(ctx, list.Items, errs)
}

// failure returns one error for all results that could not be copied, or nil. It rescues them if they would be lost.
func (r *Results) failure(ctx context.Context, results []task.ResultView, errs []error) error {
	first := cmp.Or(errs...)
	if first == nil {
		return nil
	}
	var texts []string
	hint := task.Explain(first).Hint
	for i, v := range results {
		if errs[i] == nil {
			continue
		}
		texts = append(texts, task.ShowFile(v.Name)+": "+errs[i].Error())
		if r.Rescue != "" {
			hint = "These results are in " + r.Rescue
			if _, err := r.download(ctx, v, filepath.Join(r.Rescue, v.Stage)); err != nil {
				texts[len(texts)-1] += " It is lost: " + err.Error()
			}
		}
	}
	return &exit.Error{Code: exit.Code(first), Detail: task.FirstFew(texts, 10, "\n"+exit.Indent), Hint: hint}
}

// copyOne copies a result unless this command has done so before, and tells the person.
func (r *Results) copyOne(ctx context.Context, v task.ResultView) error {
	r.mu.Lock()
	again := r.copied[v.Name].Sum == v.Sum
	r.mu.Unlock()
	if again {
		return nil
	}
	fresh, err := r.download(ctx, v, r.Into)
	if errors.Is(err, errDiffers) {
		return task.NewProblem(task.ErrConflict, err.Error(), fmt.Sprintf("Into another folder: lanjobs get %s --into DIR", r.Job))
	} else if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.copied == nil {
		r.copied = map[string]task.ResultView{}
	}
	if r.copied[v.Name], r.Done = v, append(r.Done, v); fresh {
		r.Call.Screen.Say("%s %s   from %s, %s", r.Call.Clock.Wall().Local().Format(time.TimeOnly), task.ShowFile(v.Name), v.NodeName, task.Bytes(v.Size))
	}
	return nil
}
