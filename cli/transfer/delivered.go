package transfer

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"lanjobs/cli/folder"
	"lanjobs/task"
	"lanjobs/task/apitype"
	"lanjobs/task/text/clip"
)

// confirmEvery is how often the cluster hears of deliveries while a long list is copied.
const confirmEvery = time.Second

// deliveries holds the copied results of which the cluster has not heard yet.
type deliveries struct {
	mu       sync.Mutex
	byFolder map[string][]task.ResultRef
	next     time.Duration // by Clock.Awake
}

func (d *deliveries) add(folder string, refs ...task.ResultRef) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byFolder == nil {
		d.byFolder = map[string][]task.ResultRef{}
	}
	d.byFolder[folder] = append(d.byFolder[folder], refs...)
}

// due reports true once in each confirmEvery.
func (d *deliveries) due(now time.Duration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now < d.next {
		return false
	}
	d.next = now + confirmEvery
	return true
}

func (d *deliveries) take() (all map[string][]task.ResultRef) {
	d.mu.Lock()
	defer d.mu.Unlock()
	all, d.byFolder = d.byFolder, nil
	return all
}

// deliver is download, and notes the result for confirm.
func (r *Results) deliver(ctx context.Context, v apitype.ResultView, into string) (fresh bool, err error) {
	if fresh, err = r.download(ctx, v, into); err != nil || r.Failed || v.DeliveredTo != "" {
		return fresh, err
	}
	r.unconfirmed.add(into, task.ResultRef{Stage: v.Stage, Shard: v.Shard, Name: v.Name, Sum: v.Sum})
	if r.unconfirmed.due(r.Call.Clock.Awake()) {
		r.confirm(ctx)
	}
	return fresh, nil
}

// confirm tells the cluster which results it may delete when it needs their space. If that fails, the next call tries again. An older
// cluster refuses, and so does any cluster for a viewer; it then just keeps the files.
func (r *Results) confirm(ctx context.Context) {
	for folder, all := range r.unconfirmed.take() {
		for some := range slices.Chunk(all, task.MaxDelivered) {
			if r.syncNames(folder, some) != nil {
				continue
			}
			body := apitype.DeliveredBody{To: placeOf(folder), Results: some}
			_, err := r.Call.API.Try(ctx, apitype.MarkDelivered.At(r.Job).With(body))
			if err != nil && !isRefusal(err) {
				r.unconfirmed.add(folder, some...)
			}
		}
	}
}

func isRefusal(err error) bool {
	return slices.ContainsFunc([]error{task.ErrNotFound, task.ErrNotAllowed, task.ErrInvalid, task.ErrConflict}, func(kind error) bool { return errors.Is(err, kind) })
}

// syncNames makes the names of results survive a power cut, with those of their folders. download has synced the contents.
func (r *Results) syncNames(into string, results []task.ResultRef) error {
	dirs := map[string]bool{filepath.Dir(into): true}
	for _, v := range results {
		name := r.NameOf(apitype.ResultView{File: task.File{Name: v.Name}})
		for dir := filepath.Dir(filepath.Join(into, name)); !dirs[dir]; dir = filepath.Dir(dir) {
			dirs[dir] = true
		}
	}
	for dir := range dirs {
		if err := folder.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}

// placeOf names a folder of this machine for people on other machines.
func placeOf(folder string) string {
	if host, err := os.Hostname(); err == nil {
		folder += " on " + host
	}
	return clip.ValidBytes(folder, task.MaxMessageLength)
}
