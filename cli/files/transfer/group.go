package transfer

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"sync"

	"golang.org/x/sync/semaphore"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fsync"
)

// Files are delivered in groups. The small files of a group share one request and one sync, which cost more than their bytes. A large file
// is a group of one.
const (
	maxSmallSize  = 256 << 10
	maxGroupBytes = 4 << 20
	// maxOpen limits the open files and folders of all groups, and so also the hidden files that a killed command leaves. Further groups wait.
	maxOpen      = 200
	openInFolder = 2 // the folder and its lock
)

// mayOpen returns maxOpen, or less under a low limit on open files. It leaves half of that limit for connections and other files.
func mayOpen() int {
	const oneFile = 1 + openInFolder
	return max(int(min(maxOpen, openFileLimit()/2)), oneFile)
}

// outcome says how the delivery of a file has ended.
type outcome struct {
	isFresh bool // the file was written, and not there already
	err     error
}

// deliverAll downloads files into a folder, adds their receipts and queues their confirmations. It calls done, also concurrently, with the
// index of each file as soon as its group has ended.
func (r *Results) deliverAll(ctx context.Context, list []apitype.ResultView, into string, done func(int, outcome)) {
	var groups sync.WaitGroup
	defer groups.Wait()
	limit := mayOpen()
	room := semaphore.NewWeighted(int64(limit))
	for next := 0; next < len(list); {
		first := next
		count, open := r.measureGroup(list[first:], limit/2) // one group downloads while another waits for the disk
		next += count
		weight := int64(max(open, limit/parallelTransfers))
		if room.Acquire(ctx, weight) != nil {
			for i := first; i < len(list); i++ {
				done(i, outcome{err: context.Cause(ctx)})
			}
			return
		}
		groups.Go(func() {
			defer room.Release(weight)
			for i, in := range r.writeGroup(ctx, list[first:first+count], into) {
				if in.err == nil {
					r.addReceipt(ctx, list[first+i], into)
					r.unconfirmed.add(into, list[first+i])
				}
				done(first+i, in.outcome)
			}
			if r.unconfirmed.isFlushDue(r.Call.Clock.Awake()) {
				r.confirmDeliveries(ctx)
			}
		})
	}
}

// deliver is deliverAll for a caller that needs only the error of each file.
func (r *Results) deliver(ctx context.Context, into string, list ...apitype.ResultView) []error {
	errs := make([]error, len(list))
	r.deliverAll(ctx, list, into, func(i int, o outcome) { errs[i] = o.err })
	return errs
}

// measureGroup returns how many files at the start of a list form a group, and how many files and folders that group opens at most.
func (r *Results) measureGroup(list []apitype.ResultView, maxGroupOpen int) (count, open int) {
	var size int64
	hasFolder := map[string]bool{}
	for i, v := range list {
		folder, needs := path.Dir(r.NameOf(v)), 1
		if !hasFolder[folder] {
			needs += openInFolder
		}
		areSmall := list[0].Size <= maxSmallSize && v.Size <= maxSmallSize
		fits := areSmall && size+v.Size <= maxGroupBytes && open+needs <= maxGroupOpen
		if i > 0 && !fits {
			return i, open
		}
		hasFolder[folder] = true
		size += v.Size
		open += needs
	}
	return len(list), open
}

// writeGroup downloads files into a folder, unless the same files are there already, and returns each with its outcome. A file fails alone
// if the policy or the Gate protects an existing one. It gets its final name only after its checksum is verified and its content is synced.
func (r *Results) writeGroup(ctx context.Context, list []apitype.ResultView, into string) (all []*incoming) {
	folders := map[string]*destFolder{}
	var wanted, equal []*incoming
	for _, v := range list {
		in := &incoming{ResultView: v, policy: policyOf(v, r.Sources != nil), into: into}
		all = append(all, in)
		in.err = r.openDestination(in, folders)
		if in.err == nil && r.decide(ctx, in) {
			wanted = append(wanted, in)
		} else if in.equalFile != nil {
			equal = append(equal, in)
			in.dropResumable()
		}
	}
	for _, same := range byDevice(equal) { // the cluster may delete its copies next
		_ = fsync.Contents(task.Map(same, func(in *incoming) *os.File { return in.equalFile })...) // Windows cannot sync a file that is only read
		for _, in := range same {
			_ = in.equalFile.Close()
		}
	}
	r.downloadAll(ctx, wanted)
	for _, same := range byDevice(wanted) {
		err := fsync.Contents(task.Map(same, func(in *incoming) *os.File { return in.draftFile })...)
		for _, in := range same {
			in.err = r.finishDraft(ctx, in, err)
			in.isFresh = in.err == nil
		}
	}
	for _, folder := range folders {
		folder.close()
	}
	return all
}

// byDevice splits the files that have no error by file system, because one sync covers only one of those.
func byDevice(all []*incoming) map[uint64][]*incoming {
	split := map[uint64][]*incoming{}
	for _, in := range all {
		if in.err == nil {
			split[in.folder.device] = append(split[in.folder.device], in)
		}
	}
	return split
}

// openFolder creates and opens the folder dir below into, and clears it of leftovers the first time. A name cannot escape into, and a
// symbolic link can do so only if r.Own is set.
func (r *Results) openFolder(into, dir string) (*destFolder, error) {
	full := filepath.Join(into, dir)
	if err := r.checkMount(full); err != nil {
		return nil, err
	}
	if r.Own && filepath.IsLocal(dir) {
		into, dir = full, "."
	}
	if err := os.MkdirAll(into, 0o777); err != nil {
		return nil, err
	}
	top, err := os.OpenRoot(into)
	if err != nil {
		return nil, err
	}
	defer top.Close()
	if err := top.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	info, err := top.Stat(dir)
	if err != nil {
		return nil, err
	}
	root, err := top.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	memoize(&r.swept, full, func() bool { sweepDrafts(root); return true })
	return &destFolder{Root: root, device: deviceOf(info)}, nil
}
