package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
	"lanjobs/task/system/macos"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// offers stores the lists of local files that this machine's owner has submitted as job inputs. Other machines may read only the
// listed files. The lists stay on this machine. If they were part of the job, anyone who may submit jobs could read any file
// here.
type offers struct {
	*cluster
	dir     string
	opening chan struct{} // semaphore that limits how many threads a hanging network share can block; further calls wait

	mu   sync.Mutex
	made map[task.Sum]time.Duration // when each file list was stored, by Clock.Awake
	// recent holds the lists that were used last, the newest at the end. Without it, each file would cost the parsing of its whole list.
	recent []*offer
}

// maxRecentOffers is how many lists stay parsed. A further one replaces the oldest.
const maxRecentOffers = 8

// offer is a parsed list of files.
type offer struct {
	id    task.Sum
	dir   string
	names []string // sorted
}

// load returns a stored list, or nil if it is unknown or unreadable.
func (o *offers) load(id task.Sum) *offer {
	o.mu.Lock()
	defer o.mu.Unlock()
	if i := slices.IndexFunc(o.recent, func(r *offer) bool { return r.id == id }); i >= 0 {
		return o.recent[i]
	}
	if !id.Valid() {
		return nil
	}
	var list apitype.OfferBody
	text, err := os.ReadFile(filepath.Join(o.dir, string(id)))
	if err != nil || json.Unmarshal(text, &list) != nil {
		return nil
	}
	slices.Sort(list.Names)
	loaded := &offer{id, list.Dir, list.Names}
	o.recent = append(o.recent, loaded)
	if len(o.recent) > maxRecentOffers {
		o.recent = slices.Delete(o.recent, 0, 1)
	}
	return loaded
}

func openOffers(c *cluster, dir string) (*offers, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	o := &offers{cluster: c, dir: dir, opening: make(chan struct{}, 16), made: map[task.Sum]time.Duration{}}
	list, err := os.ReadDir(dir)
	for _, file := range list {
		if datadir.Offers.Has(file.Name()) {
			o.made[task.Sum(file.Name())] = c.Clock.Awake()
		}
	}
	return o, err
}

// add stores a list of files that other machines may read. It fails if this process cannot read one of them.
func (o *offers) add(list apitype.OfferBody) (task.Sum, error) {
	for _, name := range list.Names {
		file, _, err := openOriginal(list.Dir, name)
		if err != nil {
			return "", task.NewProblem(task.ErrNotAllowed, "the node cannot read the file: "+err.Error(), accessHint(err))
		}
		_ = file.Close()
	}
	text, err := json.Marshal(list)
	if err != nil {
		return "", err
	}
	id := filestore.SumOfText(string(text))
	o.mu.Lock()
	defer o.mu.Unlock()
	o.made[id] = o.Clock.Awake()
	// The file is named by the hash of its content, so overwriting an existing file changes nothing.
	file, err := os.OpenFile(filepath.Join(o.dir, string(id)), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return "", err
	}
	_, err = file.Write(text)
	return id, errors.Join(err, fsync.Contents(file), file.Close(), fsync.Dir(o.dir))
}

// accessHint says how to let the node read a file that its owner's commands can read.
func accessHint(err error) string {
	if runtime.GOOS == "darwin" && errors.Is(err, syscall.EPERM) {
		program, _ := os.Executable()
		return macos.FullDiskAccess(program)
	}
	if runtime.GOOS == "darwin" && errors.Is(err, syscall.EDEADLK) {
		return macos.CloudFix
	}
	if errors.Is(err, os.ErrPermission) {
		return "Give the node's user access to that folder. After a change of its groups: " + paste.Command("lanjobs restart")
	}
	return ""
}

// open opens a local input file for another machine, after checking that the owner has submitted that file.
func (o *offers) open(q *transport.OriginalRequest) (*os.File, transport.OriginalVersion, error) {
	if list := o.load(q.Offer); list != nil {
		if _, listed := slices.BinarySearch(list.names, q.Name); listed {
			return openOriginal(list.dir, q.Name)
		}
	}
	return nil, transport.OriginalVersion{}, task.NewProblem(task.ErrNotAllowed, "the file was not submitted on that machine; submit the job file again", "")
}

func openOriginal(dir, name string) (file *os.File, version transport.OriginalVersion, err error) {
	// Without O_NONBLOCK, opening a named pipe would wait for ever.
	if file, err = os.OpenFile(filepath.Join(dir, name), os.O_RDONLY|syscall.O_NONBLOCK, 0); err != nil {
		return nil, version, err
	}
	if version, err = versionOf(file); err != nil {
		return nil, version, errors.Join(err, file.Close())
	}
	return file, version, nil
}

func versionOf(file *os.File) (version transport.OriginalVersion, err error) {
	info, err := file.Stat()
	if err != nil {
		return version, err
	}
	if !info.Mode().IsRegular() {
		return version, fmt.Errorf("%s is not a regular file", file.Name())
	}
	return transport.OriginalVersion{Size: info.Size(), Modified: info.ModTime().UnixNano()}, nil
}

// describe returns the version of a submitted input file, and its content if it has at most upTo bytes. A file that cannot be read whole
// and unchanged is left to a download, which says what is wrong.
func (o *offers) describe(q *transport.OriginalRequest, upTo int64) (*transport.OriginalReply, error) {
	file, version, err := o.open(q)
	if err != nil {
		return nil, err
	}
	reply := &transport.OriginalReply{OriginalVersion: version}
	if version.Size <= upTo {
		content := make([]byte, version.Size)
		if _, err := io.ReadFull(file, content); err == nil && hasVersion(file, version) {
			reply.Content = content
		}
	}
	return reply, file.Close()
}

func hasVersion(file *os.File, version transport.OriginalVersion) bool {
	now, err := versionOf(file)
	return err == nil && now == version
}

// answer describes a submitted input file. It opens the file in a separate goroutine, because the file may be on a hanging network share.
func (o *offers) answer(ctx context.Context, from task.NodeID, q *transport.OriginalRequest) (*transport.OriginalReply, error) {
	select {
	case o.opening <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	upTo := min(q.UpTo, smallInput)
	if o.Rate > 0 && from != o.Self { // only the sender keeps to the limit
		upTo = 0
	}
	var reply *transport.OriginalReply
	done := make(chan error, 1)
	go func() {
		var err error
		reply, err = o.describe(q, upTo)
		if errors.Is(err, syscall.EPERM) {
			program, _ := os.Executable()
			err = errors.New(macos.ExplainProtected(runtime.GOOS, program, err.Error(), ""))
		}
		<-o.opening
		done <- err
	}()
	select {
	case err := <-done:
		return reply, err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// clean deletes the lists of shared input files whose jobs no longer exist.
func (o *offers) clean(ctx context.Context) error {
	before := o.Clock.Awake() - filestore.PromiseFor
	var old []task.Sum
	o.mu.Lock()
	for id, made := range o.made {
		if made < before {
			old = append(old, id)
		}
	}
	o.mu.Unlock()
	for _, sure := range []bool{false, true} {
		uses, err := o.needed(ctx, old, sure)
		if err != nil {
			return err
		}
		old = slices.DeleteFunc(old, func(id task.Sum) bool { return slices.Contains(uses.Needed, id) })
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, id := range old {
		if o.made[id] < before && fileop.Remove(filepath.Join(o.dir, string(id))) == nil {
			delete(o.made, id)
		}
	}
	o.recent = nil // an idle node gives the memory back, and a deleted list allows no access
	return nil
}
