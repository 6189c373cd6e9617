package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"lanjobs/node/filestore"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// offers are lists of original files that the owner of this machine has submitted as shards. Other machines may read these files and no
// others. The lists are not in the ledger: whoever may submit a job could then name any file of this machine.
type offers struct {
	*cluster
	dir     string
	looking chan struct{} // bounds the threads that a share can block; further calls wait

	mu   sync.Mutex
	made map[task.Sum]time.Duration // on the awake clock
}

func openOffers(c *cluster, dir string) (*offers, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	o := &offers{cluster: c, dir: dir, looking: make(chan struct{}, 16), made: map[task.Sum]time.Duration{}}
	list, err := os.ReadDir(dir)
	for _, file := range list {
		o.made[task.Sum(file.Name())] = c.Clock.Awake()
	}
	return o, err
}

// add stores a list if this process can read all of its files.
func (o *offers) add(list transport.OfferBody) (task.Sum, error) {
	for _, name := range list.Names {
		file, _, err := openOriginal(list.Dir, name)
		if err != nil {
			return "", task.NewProblem(task.ErrNotAllowed, "the node cannot read the file: "+err.Error(), "")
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
	// The name stands for the text, so writing over an earlier offer changes no byte of it.
	file, err := os.OpenFile(filepath.Join(o.dir, string(id)), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return "", err
	}
	_, err = file.Write(text)
	return id, errors.Join(err, file.Sync(), file.Close(), identity.SyncDir(o.dir))
}

// open opens an original that was offered.
func (o *offers) open(q *transport.OriginalRequest) (*os.File, transport.OriginalReply, error) {
	var list transport.OfferBody
	if q.Offer.Valid() {
		text, _ := os.ReadFile(filepath.Join(o.dir, string(q.Offer))) // a list that cannot be read offers nothing
		_ = json.Unmarshal(text, &list)
	}
	if !slices.Contains(list.Names, q.Name) {
		return nil, transport.OriginalReply{}, task.NewProblem(task.ErrNotAllowed, "it was not submitted there; submit the job file again", "")
	}
	return openOriginal(list.Dir, q.Name)
}

func openOriginal(dir, name string) (file *os.File, version transport.OriginalReply, err error) {
	// Without O_NONBLOCK, opening a named pipe would wait for ever.
	if file, err = os.OpenFile(filepath.Join(dir, name), os.O_RDONLY|syscall.O_NONBLOCK, 0); err != nil {
		return nil, version, err
	}
	if version, err = versionOf(file); err != nil {
		return nil, version, errors.Join(err, file.Close())
	}
	return file, version, nil
}

func versionOf(file *os.File) (version transport.OriginalReply, err error) {
	info, err := file.Stat()
	if err != nil {
		return version, err
	}
	if !info.Mode().IsRegular() {
		return version, fmt.Errorf("%s is not a regular file", file.Name())
	}
	return transport.OriginalReply{Size: info.Size(), Modified: info.ModTime().UnixNano()}, nil
}

// answer answers MethodOriginal. The file may be on a share that hangs, so the caller does not wait for the disk itself.
func (o *offers) answer(ctx context.Context, _ task.NodeID, q *transport.OriginalRequest) (*transport.OriginalReply, error) {
	select {
	case o.looking <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	var version transport.OriginalReply
	done := make(chan error, 1)
	go func() {
		file, found, err := o.open(q)
		if err == nil {
			version, err = found, file.Close()
		}
		<-o.looking
		done <- err
	}()
	select {
	case err := <-done:
		return &version, err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// clean deletes the lists of jobs that the ledger no longer has.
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
		needed, err := o.needed(ctx, old, sure)
		if err != nil {
			return err
		}
		old = slices.DeleteFunc(old, func(id task.Sum) bool { return slices.Contains(needed, id) })
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, id := range old {
		if o.made[id] < before && os.Remove(filepath.Join(o.dir, string(id))) == nil {
			delete(o.made, id)
		}
	}
	return nil
}
