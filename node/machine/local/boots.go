package local

import (
	"cmp"
	"encoding/json"
	"os"
	"strings"

	"go.etcd.io/bbolt"
)

// keyBoot is the key of the bootRecord in the bucket "meta".
var keyBoot = []byte("boot")

// bootRecord says in which boot of its machine the node has last started.
type bootRecord struct {
	Start Start  `json:"start"`
	Init  string `json:"init"`  // see InitStart
	First uint64 `json:"first"` // the first incarnation of that boot; 0 if it was before the first record
}

func (b bootRecord) follows(earlier bootRecord) bool {
	hasNewInit := b.Init != "" && earlier.Init != "" && b.Init != earlier.Init
	return hasNewInit || b.Start.rebootedSince(earlier.Start)
}

// InitStart returns when process 1 has started, or "" if the system does not say. A container that restarts gets a new process 1, and
// starts its services again, but keeps the boot id of its host.
func InitStart() string {
	const startAt = 19 // counted from the field after the program's name
	stat, _ := os.ReadFile("/proc/1/stat")
	_, afterName, _ := strings.CutLast(string(stat), ")")
	fields := strings.Fields(afterName)
	if len(fields) <= startAt {
		return ""
	}
	return fields[startAt]
}

// RecordBoot notes the boot in which the start of RecordStart has happened. Without such a start, it does nothing.
func (s *Store) RecordBoot(init string, incarnation uint64) error {
	return s.update(bucketMeta, func(b *bbolt.Bucket) error {
		now := bootRecord{Init: init}
		if json.Unmarshal(b.Get(keyRuns), &now.Start) != nil {
			return nil
		}
		last, isKnown := lastBoot(b)
		if isKnown && now.follows(last) {
			now.First = incarnation
		} else {
			now.First = last.First
			now.Init = cmp.Or(init, last.Init)
		}
		record, err := json.Marshal(now)
		if err != nil {
			return err
		}
		return b.Put(keyBoot, record)
	})
}

// FirstOfBoot returns the node's first incarnation since its machine has started, or 0 if that is not known.
func (s *Store) FirstOfBoot() uint64 { return s.starts.Load().firstOfBoot }

func lastBoot(b *bbolt.Bucket) (last bootRecord, isKnown bool) {
	err := json.Unmarshal(b.Get(keyBoot), &last)
	return last, err == nil
}
