package syncer

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/fsync"
	"lanjobs/task/system/fsync/fsynctest"
	"lanjobs/task/system/systemtest/tier"
)

// allAtOnce is a cluster whose results arrive together, each in a folder of its own.
type allAtOnce struct {
	*world
	mac *fsynctest.Mac
}

func (c allAtOnce) Collect(ctx context.Context, id task.JobID, d *Delivery) error {
	items, results := c.jobs[id].items, map[string][]Result{}
	for _, item := range items {
		results[item] = []Result{{Path: filepath.Join(c.cfg.Dir, "of-"+item, "out"), Sum: filestore.SumOfText("")}}
	}
	c.mac.Take(c.cfg.Dir)
	c.must(d.Expect(ctx, results))
	c.flushed("expecting", 1)
	for _, item := range items {
		path := results[item][0].Path
		c.must(os.Mkdir(filepath.Dir(path), 0o700))
		file, err := os.Create(path)
		c.must(err)
		c.must(fsync.Contents(file))
		c.must(file.Close())
	}
	c.must(d.Commit(items))
	c.flushed("arriving", 2) // the names, and then the manifest, which may be on another drive
	for _, item := range items {
		if !c.mac.Survives(results[item][0].Path) {
			c.t.Fatalf("a power cut could lose the result of %s", item)
		}
	}
	return nil
}

func (c allAtOnce) flushed(step string, times int) {
	if count := c.mac.Take(c.cfg.Dir); count.Flushes != times || !c.mac.Survives(c.path(c.recordName())) {
		c.t.Errorf("%s took %+v, or has left the record unsafe", step, count)
	}
}

func TestMacFlushesNoMoreOftenForManyResults(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t)
	w.cfg.Sources = []Pattern{{w.in, "*.src"}}
	inv := Invocation{CacheKey: w.work, Dirs: []string{w.in}, Results: func(string) ([]string, bool) { return nil, false }}
	for i := range 300 {
		name := fmt.Sprint(i, ".src")
		w.write(name, name)
		inv.Items = append(inv.Items, Item{Name: name, Path: w.path(name)})
	}
	cluster := allAtOnce{w, fsynctest.Use(t)}
	f, err := Open(t.Context(), w.cfg)
	w.must(err)
	defer f.Close()
	f.writing = func() map[string]bool { return nil }
	plan, err := f.Plan(t.Context(), inv)
	w.must(err)
	if got, err := f.Run(t.Context(), plan, cluster, len(inv.Items)); err != nil || got.Made != len(inv.Items) {
		t.Errorf("%+v: %v", got, err)
	}
}
