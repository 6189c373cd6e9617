package local

import (
	"bytes"
	"encoding/json"
	"errors"

	"go.etcd.io/bbolt"

	"lanjobs/task"
	"lanjobs/transport/discovery"
)

// Outbox keeps what a worker has not told its leader yet.
type Outbox struct{ *Store }

// Outbox returns the records of the store for its worker.
func (s *Store) Outbox() Outbox { return Outbox{s} }

// Put stores all records in one transaction.
func (s Outbox) Put(records map[string][]byte) error {
	return s.db.Update(func(tx *bbolt.Tx) error {
		for k, v := range records {
			if err := tx.Bucket(bucketOutbox).Put([]byte(k), v); err != nil {
				return err
			}
		}
		return nil
	})
}

// Delete removes keys in one transaction.
func (s Outbox) Delete(keys []string) error {
	return s.db.Update(func(tx *bbolt.Tx) error {
		for _, k := range keys {
			if err := tx.Bucket(bucketOutbox).Delete([]byte(k)); err != nil {
				return err
			}
		}
		return nil
	})
}

// All returns every record.
func (s Outbox) All() (map[string][]byte, error) {
	out := map[string][]byte{}
	err := s.db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket(bucketOutbox).ForEach(func(k, v []byte) error {
			out[string(k)] = bytes.Clone(v)
			return nil
		})
	})
	return out, err
}

// Book stores the address book. Its writes have a timeout, because gossip holds a lock while it saves.
type Book struct{ *Store }

var _ discovery.BookStore = Book{}

// Book returns the address book in the store.
func (s *Store) Book() Book { return Book{s} }

var errBookFull = errors.New("the address book is too large; some entries are ignored")

// Load reads the book, at most so many entries.
func (s Book) Load(most int) (map[task.NodeID]discovery.Peer, error) {
	out := map[task.NodeID]discovery.Peer{}
	err := s.db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket(bucketBook).ForEach(func(k, v []byte) error {
			if len(out) >= most {
				return errBookFull
			}
			var p discovery.Peer
			if err := json.Unmarshal(v, &p); err != nil {
				return err
			}
			out[task.NodeID(k)] = p
			return nil
		})
	})
	if errors.Is(err, errBookFull) {
		err = nil
	}
	return out, err
}

// Save stores one entry.
func (s Book) Save(id task.NodeID, p discovery.Peer) error {
	b, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return s.update(func(tx *bbolt.Tx) error { return tx.Bucket(bucketBook).Put([]byte(id), b) })
}

// Delete removes one entry.
func (s Book) Delete(id task.NodeID) error {
	return s.update(func(tx *bbolt.Tx) error { return tx.Bucket(bucketBook).Delete([]byte(id)) })
}
