package installer

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/fsync"
)

// offer is what this member serves for one token. The scripts are stored as text, because a later version might word them differently.
type offer struct {
	Token    string         `json:"token"` // the token's id
	Scripts  []string       `json:"scripts"`
	Programs []task.Program `json:"programs"`

	unpin func()
}

// offers keeps the offers in a file, and their programs in the file store.
type offers struct {
	path string
	pin  func(...task.Sum) (unpin func())

	mu     sync.Mutex
	all    []*offer
	byName map[task.Sum]script
}

// script is one script of an offer. Its name is its SHA-256.
type script struct {
	text  string
	offer *offer
}

// load reads the file, if it exists.
func (o *offers) load() error {
	text, err := os.ReadFile(o.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var stored []offer
	if err == nil {
		err = json.Unmarshal(text, &stored)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", o.path, err)
	}
	o.use(task.Map(stored, func(f offer) *offer { return &f }))
	return nil
}

// find returns the script with a name.
func (o *offers) find(name task.Sum) (script, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	s, found := o.byName[name]
	return s, found
}

// list returns all offers.
func (o *offers) list() []*offer {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.all)
}

// change removes and adds offers. If the file cannot be written, nothing changes.
func (o *offers) change(remove []*offer, add ...*offer) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	next := slices.DeleteFunc(slices.Concat(o.all, add), func(f *offer) bool { return slices.Contains(remove, f) })
	text, err := json.Marshal(next)
	if err == nil {
		err = fsync.WriteFile(o.path, text)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", o.path, err)
	}
	o.use(next)
	return nil
}

// use replaces the offers in memory, and protects their programs from the store's clean-up.
func (o *offers) use(next []*offer) {
	o.byName = map[task.Sum]script{}
	for _, f := range next {
		if f.unpin == nil {
			f.unpin = o.pin(task.Map(f.Programs, func(p task.Program) task.Sum { return p.Sum })...)
		}
		for _, text := range f.Scripts {
			o.byName[filestore.SumOfText(text)] = script{text, f}
		}
	}
	for _, f := range o.all {
		if !slices.Contains(next, f) {
			f.unpin()
		}
	}
	o.all = next
}
