package preflight

import (
	"encoding/json"
	"fmt"
	"hash/crc64"
	"io"
	"os"
	"strings"
	"syscall"

	"lanjobs/task/folders/listed"
	"lanjobs/task/folders/share"
	"lanjobs/task/runner/files"
)

// Stamp describes an item file well enough to tell later whether a task has changed it. It is zero if the item names no regular file.
type Stamp struct {
	IsFile bool        `json:"is_file,omitempty"`
	File   files.Stamp `json:"file,omitzero"`
	// Sum is the checksum of the content, if that was cheap to read. Dates also change with chmod, and when the same text is written again.
	Sum *uint64 `json:"sum,omitempty"`
}

// IsChangedIn reports whether a file was changed or removed until a later stamp.
func (s Stamp) IsChangedIn(later Stamp) bool {
	switch {
	case !s.IsFile:
		return false
	case !later.IsFile || s.File.Size != later.File.Size:
		return true
	case s.Sum != nil && later.Sum != nil:
		return *s.Sum != *later.Sum
	}
	return s.File.Modified != later.File.Modified || s.File.Touched != later.File.Touched
}

// ItemFiles names the items of a batch that may be files of the user.
type ItemFiles struct {
	Dir   string   `json:"dir"`
	Names []string `json:"names"` // "" stands for an item that is none
}

// The files of a batch are read up to sumBudget bytes, so that its start stays quick. Opening one counts as openCost bytes.
const (
	sumBudget = 32 << 20
	openCost  = 64 << 10
)

// stampsAtOnce is how many items share one timeout. A goroutine and a timer for each item would cost more than the look at its file.
const stampsAtOnce = 32

// stampItems returns a stamp for each name of s.Stamp.
func (s *Request) stampItems() (*Program, error) {
	p := &Program{Stamps: make([]Stamp, len(s.Stamp.Names))}
	budget := int64(sumBudget)
	for next := 0; next < len(p.Stamps); {
		names, limit := s.Stamp.Names[next:min(next+stampsAtOnce, len(p.Stamps))], budget
		text, err := s.Ask(fmt.Sprintf("item %s\x00%s\x00%d", strings.Join(names, "\x00"), s.Stamp.Dir, limit), func() ([]byte, error) {
			return json.Marshal(stampsUpToSum(s.Stamp.Dir, names, limit))
		})
		if err != nil {
			return nil, err
		}
		var stamps []Stamp
		if err := json.Unmarshal(text, &stamps); err != nil {
			return nil, err
		}
		next += copy(p.Stamps[next:], stamps)
		if last := stamps[len(stamps)-1]; last.Sum != nil {
			budget -= last.File.Size + openCost
		}
	}
	return p, nil
}

// stampsUpToSum returns the stamps of the first items. It stops after one whose content it has read, so that a call ends soon on a slow disk.
func stampsUpToSum(dir string, names []string, limit int64) (stamps []Stamp) {
	for _, name := range names {
		var stamp Stamp
		if name != "" {
			stamp = stampOf(dir, name, limit)
		}
		stamps = append(stamps, stamp)
		if stamp.Sum != nil {
			break
		}
	}
	return stamps
}

// stampOf returns the stamp of an item, with a checksum if it has fewer bytes than limit.
func stampOf(dir, name string, limit int64) Stamp {
	if share.HasSpellings(name) {
		name = share.Spelling(dir, name)
	}
	path := listed.Path(dir, name)
	found, err := files.StampOf(path)
	if err != nil || !found.Mode.IsRegular() {
		return Stamp{}
	}
	stamp := Stamp{IsFile: true, File: found}
	if found.Size >= limit {
		return stamp
	}
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a named pipe may have taken its place
	if err != nil {
		return stamp
	}
	defer file.Close()
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	if _, err := io.Copy(sum, io.LimitReader(file, limit)); err == nil {
		stamp.Sum = new(sum.Sum64())
	}
	return stamp
}
