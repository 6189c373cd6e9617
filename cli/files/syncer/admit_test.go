package syncer

import (
	"context"
	"fmt"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

// bulkRow is a row that makes a result of each of its files.
type bulkRow struct {
	*sweep
	results     []Result
	allocations float64 // of admitting all results
}

func (b *bulkRow) Collect(ctx context.Context, _ task.JobID, d *Delivery) error {
	item := d.RowAt(0)
	b.must(d.Expect(ctx, map[string][]Result{item: b.results}))
	b.allocations = testing.AllocsPerRun(1, func() {
		for _, result := range b.results {
			if !d.Admit(ctx, item, result) {
				b.t.Fatalf("%s is not admitted", result.Path)
			}
		}
	})
	return nil
}

func workToAdmit(t *testing.T, files int) float64 {
	b := &bulkRow{sweep: newSweep(t, 0)}
	row := &Row{Text: "all"}
	for i := range files {
		name := fmt.Sprint(i, ".src")
		b.write(name, "1")
		row.Files = append(row.Files, File{Name: name, Path: b.path(name)})
		b.results = append(b.results, Result{Path: b.path(name + ".out"), Size: 1, Sum: filestore.SumOfText("2")})
	}
	f, err := Open(t.Context(), b.cfg)
	b.must(err)
	defer f.Close()
	f.writing = func() map[string]bool { return nil }
	inv := Invocation{CacheKey: "w", Items: []Item{f.RowItem("all.1", row)}, Results: func(string) ([]string, bool) { return nil, false }}
	plan, err := f.Plan(t.Context(), inv)
	b.must(err)
	_, err = f.Run(t.Context(), plan, b, 1)
	b.must(err)
	return b.allocations
}

// Each look at a file allocates, so the allocations count the work.
func TestAdmittingTheResultsOfARowTakesLinearWork(t *testing.T) {
	const few, factor = 48, 4
	small, large := workToAdmit(t, few), workToAdmit(t, factor*few)
	if small == 0 || large > 2*factor*small {
		t.Errorf("%d results take %.0f allocations, and %d take %.0f", few, small, factor*few, large)
	}
}
