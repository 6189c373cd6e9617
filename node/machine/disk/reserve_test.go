package disk

import (
	"errors"
	"path/filepath"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

func TestLedgerLivesOnItsReserve(t *testing.T) {
	const total, size = 40 << 20, 1 << 20
	m := NewMonitor(sysclock.New(), nil)
	m.Reserve = &Reserve{Path: filepath.Join(t.TempDir(), ReserveFile)}
	if m.Reserve.Fill(1<<40, 1<<40); !m.Reserve.empty() {
		t.Error("an empty disk has a reserve")
	}
	m.Reserve.Fill(total, total)
	m.setTrouble(task.DiskFull)
	grow := func(to int64) error {
		return m.Record(func() error {
			if to > size-m.Reserve.size.Load() {
				return syscall.ENOSPC
			}
			return nil
		})
	}
	if err := grow(size / 4); err != nil || m.Late() {
		t.Fatalf("with a reserve: %v, may lead: %v", err, !m.Late())
	}
	if err := grow(2 * size); !errors.Is(err, syscall.ENOSPC) || !m.Late() {
		t.Fatalf("beyond the reserve: %v, may lead: %v", err, !m.Late())
	}
	if m.Reserve.Fill(total, total); m.Reserve.size.Load() != size {
		t.Error("the reserve does not grow again")
	}
}
