package transfer

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/glob"
	"lanjobs/task/system/fsync"
	"lanjobs/task/text/clip"
)

// confirmEvery is how often the cluster hears of deliveries while a long list is copied.
const confirmEvery = time.Second

// deliveries holds the copied results that are not confirmed yet.
type deliveries struct {
	mu       sync.Mutex
	byFolder map[string][]apitype.ResultView
	next     time.Duration // by Clock.Awake
}

func (d *deliveries) add(folder string, results ...apitype.ResultView) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byFolder == nil {
		d.byFolder = map[string][]apitype.ResultView{}
	}
	d.byFolder[folder] = append(d.byFolder[folder], results...)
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

func (d *deliveries) take() (all map[string][]apitype.ResultView) {
	d.mu.Lock()
	defer d.mu.Unlock()
	all, d.byFolder = d.byFolder, nil
	return all
}

// deliver puts a file into a folder, and reports whether it is new there. It notes the file, and confirms the noted files when that is due.
func (r *Results) deliver(ctx context.Context, v apitype.ResultView, into string) (fresh bool, err error) {
	markAside := r.prepareMark(v, into)
	fresh, err = r.write(ctx, v, into)
	markAside()
	if err != nil {
		return fresh, err
	}
	r.noteDelivered(ctx, v, into)
	r.unconfirmed.add(into, v)
	if r.unconfirmed.due(r.Call.Clock.Awake()) {
		r.confirm(ctx)
	}
	return fresh, nil
}

// prepareMark is called before a file is written. If that will create a folder such as failed, the returned function marks it, so that
// patterns with ** skip it. A folder that exists may have files of the user's.
func (r *Results) prepareMark(v apitype.ResultView, into string) (mark func()) {
	if r.Aside == "" {
		return func() {}
	}
	folder := filepath.Join(into, string(r.folderOf(v)))
	_, err := os.Lstat(folder)
	return func() {
		if errors.Is(err, fs.ErrNotExist) {
			_ = os.Mkdir(filepath.Join(folder, glob.FetchedMark), 0o777) // fails if the write has, or if another download has come first
		}
	}
}

// confirm makes the copied results survive a power cut, and tells the cluster which it may delete when it needs their space. If telling
// fails, the next call tries again. The cluster refuses a viewer, and then just keeps the files.
func (r *Results) confirm(ctx context.Context) {
	r.History.save()
	for folder, all := range r.unconfirmed.take() {
		if r.syncNames(folder, all) != nil || r.Aside != "" {
			continue
		}
		news := slices.DeleteFunc(all, func(v apitype.ResultView) bool { return v.DeliveredTo != "" })
		for some := range slices.Chunk(news, task.MaxDelivered) {
			body := apitype.DeliveredBody{To: placeOf(folder), Results: task.Map(some, refOf)}
			_, err := r.Call.API.Try(ctx, apitype.MarkDelivered.At(r.Job).With(body))
			if err != nil && !isRefusal(err) {
				r.unconfirmed.add(folder, some...)
			}
		}
	}
}

func refOf(v apitype.ResultView) task.ResultRef {
	return task.ResultRef{Stage: v.Stage, Shard: v.Shard, Name: v.Name, Sum: v.Sum}
}

func isRefusal(err error) bool {
	return slices.ContainsFunc([]error{task.ErrNotFound, task.ErrNotAllowed, task.ErrInvalid, task.ErrConflict}, func(kind error) bool { return errors.Is(err, kind) })
}

// syncNames makes the names of results survive a power cut, with those of their folders. write has synced the contents.
func (r *Results) syncNames(into string, results []apitype.ResultView) error {
	dirs := map[string]bool{filepath.Dir(into): true}
	for _, v := range results {
		for dir := filepath.Dir(filepath.Join(into, r.NameOf(v))); !dirs[dir]; dir = filepath.Dir(dir) {
			dirs[dir] = true
		}
	}
	return fsync.UserDir(slices.Collect(maps.Keys(dirs))...)
}

// placeOf names a folder of this machine for people on other machines.
func placeOf(folder string) string {
	if host, err := os.Hostname(); err == nil {
		folder += " on " + host
	}
	return clip.ValidBytes(folder, task.MaxMessageLength)
}
