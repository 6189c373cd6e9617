package local

import (
	"encoding/json"

	"go.etcd.io/bbolt"

	"lanjobs/transport/sleepers"
)

// Sleepers returns what this node last knew about who sleeps.
func (s *Store) Sleepers() (counts sleepers.Counts, err error) {
	err = s.view(bucketMeta, func(b *bbolt.Bucket) error {
		text := b.Get(keySleepers)
		if text == nil {
			return nil
		}
		return json.Unmarshal(text, &counts)
	})
	return counts, err
}

// SetSleepers stores who sleeps, so that a restart of this node wakes nobody.
func (s *Store) SetSleepers(counts sleepers.Counts) error {
	text, err := json.Marshal(counts)
	if err != nil {
		return err
	}
	return withTimeout(s.update, bucketMeta, func(b *bbolt.Bucket) error { return b.Put(keySleepers, text) })
}
