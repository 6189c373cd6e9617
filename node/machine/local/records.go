package local

import (
	"bytes"
	"encoding/json"

	"go.etcd.io/bbolt"

	"lanjobs/task"
	"lanjobs/transport/discovery"
)

// Outbox stores the reports that a worker has not yet delivered to the leader.
type Outbox struct{ *Store }

// Outbox returns the part of node.db that holds the worker's undelivered reports.
func (s *Store) Outbox() Outbox { return Outbox{s} }

// Put stores all records in one transaction.
func (s Outbox) Put(records map[string][]byte) error {
	return s.update(bucketOutbox, func(b *bbolt.Bucket) error {
		for k, v := range records {
			if err := b.Put([]byte(k), v); err != nil {
				return err
			}
		}
		return nil
	})
}

// Delete removes the outbox records with the given keys in one transaction.
func (s Outbox) Delete(keys []string) error {
	return s.update(bucketOutbox, func(b *bbolt.Bucket) error {
		for _, k := range keys {
			if err := b.Delete([]byte(k)); err != nil {
				return err
			}
		}
		return nil
	})
}

// All returns every record in the outbox.
func (s Outbox) All() (map[string][]byte, error) {
	out := map[string][]byte{}
	err := s.view(bucketOutbox, func(b *bbolt.Bucket) error {
		return b.ForEach(func(k, v []byte) error {
			out[string(k)] = bytes.Clone(v)
			return nil
		})
	})
	return out, err
}

// Book stores the address book. It waits only briefly for its writes, because gossip holds a lock while it saves.
type Book struct{ *Store }

// Book returns the address book in the store.
func (s *Store) Book() Book { return Book{s} }

// Load reads the address book, up to the given number of entries.
func (s Book) Load(most int) (map[task.NodeID]discovery.Peer, error) {
	out := map[task.NodeID]discovery.Peer{}
	err := s.view(bucketBook, func(b *bbolt.Bucket) error {
		c := b.Cursor()
		for k, v := c.First(); k != nil && len(out) < most; k, v = c.Next() {
			var p discovery.Peer
			if err := json.Unmarshal(v, &p); err != nil {
				return err
			}
			out[task.NodeID(k)] = p
		}
		return nil
	})
	return out, err
}

// Save stores the addresses of one member.
func (s Book) Save(id task.NodeID, p discovery.Peer) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return s.updateWithin(urgentWait, bucketBook, func(b *bbolt.Bucket) error { return b.Put([]byte(id), text) })
}

// Delete removes one member from the address book.
func (s Book) Delete(id task.NodeID) error {
	return s.updateWithin(urgentWait, bucketBook, func(b *bbolt.Bucket) error { return b.Delete([]byte(id)) })
}
