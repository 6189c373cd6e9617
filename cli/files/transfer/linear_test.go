package transfer

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// copier is one task that has made out/N/page from each of its arguments in/N/page.
type copier struct {
	*home
	spec    *task.Spec
	results []apitype.ResultView
}

func newCopier(t *testing.T, files int) *copier {
	c := &copier{home: newHome(t)}
	st := task.StageSpec{Name: "main", Command: []string{"copy"}, Results: []string{"out/**"}}
	for i := range files {
		in, out := fmt.Sprintf("in/%d/page", i), fmt.Sprintf("out/%d/page", i)
		for _, name := range []string{in, out} {
			if err := os.MkdirAll(filepath.Dir(filepath.Join(c.into, name)), 0o777); err != nil {
				t.Fatal(err)
			}
			c.put(name, "old")
		}
		st.Command = append(st.Command, in)
		st.Files = append(st.Files, resultOf(in, "old").File)
		v := resultOf(out, "old")
		v.DeliveredTo = placeOf(c.into)
		c.results = append(c.results, v)
	}
	c.spec = &task.Spec{Dir: c.into, Stages: []task.StageSpec{st}}
	return c
}

func (c *copier) newResults() *Results {
	return &Results{Call: c.call, Into: c.into, Force: true, History: c.history(), Sources: WatchSources(c.call, c.spec, c.into)}
}

func (c *copier) leaveReceipts() {
	r := c.newResults()
	for _, v := range c.results {
		r.noteDelivered(c.t.Context(), v, c.into)
	}
	r.History.save()
}

func (c *copier) leaveStoredJob() {
	c.api.Reply(apitype.ListJobs, func(*http.Request) (list apitype.JobList) {
		list.Items = []apitype.JobView{{ID: "j1", HasResults: true}}
		return list
	})
	c.api.Reply(apitype.ListResults, func(*http.Request) apitype.List[apitype.ResultView] {
		return apitype.List[apitype.ResultView]{Items: c.results}
	})
	c.api.Reply(apitype.GetJob, func(*http.Request) apitype.JobView { return apitype.JobView{} })
	c.api.Reply(apitype.GetJobSpec, func(*http.Request) task.Spec { return *c.spec })
}

// judgeAll decides about a new version of each result, and writes nothing.
func (c *copier) judgeAll() {
	r := c.newResults()
	for _, v := range c.results {
		a, err := r.open(resultOf(v.Name, "newer"), c.into)
		if err != nil {
			c.t.Fatal(err)
		}
		mustKeep, err := r.judge(c.t.Context(), a, nil)
		_ = a.root.Close()
		if mustKeep || err != nil {
			c.t.Fatalf("%s can be made again, but: %v, %v", v.Name, mustKeep, err)
		}
	}
}

// Each look at a file allocates, so the allocations count the work.
func TestReplacingTheResultsOfOneTaskTakesLinearWork(t *testing.T) {
	const few, factor = 12, 4
	for name, leaveHistory := range map[string]func(*copier){"receipts": (*copier).leaveReceipts, "a stored job": (*copier).leaveStoredJob} {
		workFor := func(files int) float64 {
			c := newCopier(t, files)
			leaveHistory(c)
			return testing.AllocsPerRun(1, c.judgeAll)
		}
		small, large := workFor(few), workFor(factor*few)
		if large > 1.25*factor*small {
			t.Errorf("with %s, %d results take %.0f allocations, and %d take %.0f", name, few, small, factor*few, large)
		}
	}
}
