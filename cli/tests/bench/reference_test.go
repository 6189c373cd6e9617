//go:build bench && linux

package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/bbolt"
)

// disk measures the reference: bare synced bbolt transactions on the disk that the nodes use.
type disk struct {
	b  *bench
	db *bbolt.DB
	n  int
}

func (b *bench) openDisk() *disk {
	db, err := bbolt.Open(filepath.Join(b.dir, "bare.db"), 0o600, &bbolt.Options{NoFreelistSync: true, FreelistType: bbolt.FreelistMapType})
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { _ = db.Close() })
	return &disk{b: b, db: db}
}

// commit makes one transaction.
func (d *disk) commit() {
	d.n++
	err := d.db.Update(func(tx *bbolt.Tx) error {
		k, err := tx.CreateBucketIfNotExists([]byte("b"))
		if err != nil {
			return err
		}
		return k.Put([]byte(strconv.Itoa(d.n)), make([]byte, 100))
	})
	if err != nil {
		d.b.t.Fatal(err)
	}
}

// rate returns the transactions per second, one after the other.
func (d *disk) rate() float64 {
	n, start := 0, time.Now()
	for ; time.Since(start) < 2*time.Second; n++ {
		d.commit()
	}
	return float64(n) / time.Since(start).Seconds()
}

// beside runs part and returns the mean of the disk's commit rates before and after it, because a disk's speed may change within
// a minute.
func (d *disk) beside(part func()) float64 {
	before := d.rate()
	part()
	return (before + d.rate()) / 2
}

func median(d []time.Duration) time.Duration {
	slices.Sort(d)
	return d[len(d)/2]
}

func rss(pid int) int {
	s, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	for line := range strings.Lines(string(s)) {
		if kb, ok := strings.CutPrefix(line, "VmRSS:"); ok {
			n, _ := strconv.Atoi(strings.Fields(kb)[0])
			return n / 1024
		}
	}
	return 0
}
