package local

import (
	"encoding/json"
	"errors"

	"go.etcd.io/bbolt"

	"lanjobs/node/machine/disk"
	"lanjobs/transport/sleepers"
)

// Sleepers returns what this node last knew about who sleeps, and who can call it.
func (s *Store) Sleepers() (saved sleepers.Saved, err error) {
	err = s.view(bucketMeta, func(b *bbolt.Bucket) error {
		return errors.Join(decodeIfStored(b.Get(keySleepers), &saved.Counts), decodeIfStored(b.Get(keyWays), &saved.Ways))
	})
	return saved, err
}

func decodeIfStored[T any](text []byte, into *T) error {
	if text == nil {
		return nil
	}
	return json.Unmarshal(text, into)
}

// SetSleepers stores who sleeps and who can call, so that a restarted node does not keep dialling them.
func (s *Store) SetSleepers(saved sleepers.Saved) error {
	counts, err := json.Marshal(saved.Counts)
	if err != nil {
		return err
	}
	ways, err := json.Marshal(saved.Ways)
	if err != nil {
		return err
	}
	return s.updateWithin(disk.WriteTimeout, bucketMeta, func(b *bbolt.Bucket) error {
		return errors.Join(b.Put(keySleepers, counts), b.Put(keyWays, ways))
	})
}
