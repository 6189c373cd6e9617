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

// confirmInterval is how often deliveries are confirmed to the cluster during a long download.
const confirmInterval = time.Second

// deliveryQueue holds the delivered files that are not yet confirmed to the cluster. It is safe for concurrent use.
type deliveryQueue struct {
	mu       sync.Mutex
	byFolder map[string][]apitype.ResultView
	next     time.Duration // by Clock.Awake
}

func (d *deliveryQueue) add(folder string, results ...apitype.ResultView) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byFolder == nil {
		d.byFolder = map[string][]apitype.ResultView{}
	}
	d.byFolder[folder] = append(d.byFolder[folder], results...)
}

// isFlushDue is a rate limiter: it returns true at most once per confirmInterval.
func (d *deliveryQueue) isFlushDue(now time.Duration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now < d.next {
		return false
	}
	d.next = now + confirmInterval
	return true
}

// drain empties the queue, and returns its files by destination folder.
func (d *deliveryQueue) drain() (all map[string][]apitype.ResultView) {
	d.mu.Lock()
	defer d.mu.Unlock()
	all, d.byFolder = d.byFolder, nil
	return all
}

// prepareFolderMark is called before a folder such as failed/ may be created. The returned function, called afterwards, adds
// glob.FetchedMark so that ** patterns skip the folder. An existing folder gets no mark, because it may hold the user's files.
func (r *Results) prepareFolderMark(v apitype.ResultView, into string) (mark func()) {
	if r.Aside == "" {
		return func() {}
	}
	folder := filepath.Join(into, string(r.asideFolder(v)))
	_, err := os.Lstat(folder)
	return func() {
		if errors.Is(err, fs.ErrNotExist) {
			_ = os.Mkdir(filepath.Join(folder, glob.FetchedMark), 0o777) // fails if the folder is missing, or if another download has come first
		}
	}
}

// confirmDeliveries saves the receipts, fsyncs the folders of the queued files, and tells the cluster that it may evict its copies. It
// tells nothing for files of r.Aside, with r.ForOthers, or if the fsync fails. A failed request is queued again, unless the cluster has refused it, as it
// does for a viewer.
func (r *Results) confirmDeliveries(ctx context.Context) {
	r.History.save()
	for folder, all := range r.unconfirmed.drain() {
		if r.fsyncFolders(folder, all) != nil || r.Aside != "" || r.ForOthers {
			continue
		}
		unreported := slices.DeleteFunc(all, func(v apitype.ResultView) bool { return v.DeliveredTo != "" })
		for batch := range slices.Chunk(unreported, task.MaxDelivered) {
			body := apitype.DeliveredBody{To: folderWithHost(folder), Results: task.Map(batch, apitype.ResultView.Ref)}
			_, err := r.Call.API.Try(ctx, apitype.MarkDelivered.At(r.Job).With(body))
			if err != nil && !isRefusal(err) {
				r.unconfirmed.add(folder, batch...)
			}
		}
	}
}

// isRefusal reports whether the node has rejected a request, so that a retry would not help.
func isRefusal(err error) bool {
	return slices.ContainsFunc([]error{task.ErrNotFound, task.ErrNotAllowed, task.ErrInvalid, task.ErrConflict}, func(kind error) bool { return errors.Is(err, kind) })
}

// fsyncFolders fsyncs all folders on the paths of results, so that their names survive a power cut. writeGroup has synced the contents.
func (r *Results) fsyncFolders(into string, results []apitype.ResultView) error {
	dirs := map[string]bool{filepath.Dir(into): true}
	for _, v := range results {
		for dir := filepath.Dir(filepath.Join(into, r.NameOf(v))); !dirs[dir]; dir = filepath.Dir(dir) {
			dirs[dir] = true
		}
	}
	return fsync.UserDir(slices.Collect(maps.Keys(dirs))...)
}

// folderWithHost returns "FOLDER on HOST", which tells users of other machines where the results went.
func folderWithHost(folder string) string {
	if host, err := os.Hostname(); err == nil {
		folder += " on " + host
	}
	return clip.ValidBytes(folder, task.MaxMessageLength)
}
