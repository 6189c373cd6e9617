package transfer

import (
	"errors"
	"fmt"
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
		v.DeliveredTo = folderWithHost(c.into)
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
		r.addReceipt(c.t.Context(), v, c.into)
	}
	r.History.save()
}

// admitAll decides about a new version of each result, and writes nothing.
func (c *copier) admitAll() {
	r := c.newResults()
	for _, v := range c.results {
		newer := resultOf(v.Name, "newer")
		a := &incoming{ResultView: newer, policy: policyOf(newer, true), into: c.into}
		err := r.openDestination(a, map[string]*destFolder{})
		c.must(err)
		c.must(errors.Join(r.checkBeforeCommit(c.t.Context(), a), a.folder.Close()))
		r.addReceipt(c.t.Context(), v, c.into)
	}
}

// Each look at a file allocates, so the allocations count the work.
func TestReplacingTheResultsOfOneTaskTakesLinearWork(t *testing.T) {
	const few, factor = 12, 4
	workFor := func(files int) float64 {
		c := newCopier(t, files)
		c.leaveReceipts()
		return testing.AllocsPerRun(1, c.admitAll)
	}
	small, large := workFor(few), workFor(factor*few)
	if large > 1.25*factor*small {
		t.Errorf("%d results take %.0f allocations, and %d take %.0f", few, small, factor*few, large)
	}
}
