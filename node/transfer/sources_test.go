package transfer

import (
	"testing"
	"time"
)

func TestSlowSourceIsUsedOnlyIfNoOtherHasTheFile(t *testing.T) {
	onLAN(t, "abc", func(t *testing.T, l *lan) {
		l.machines["b"].cluster.Rate = 0
		l.net.Delay("b", "c", time.Millisecond) // the slow machine answers first
		l.store("film", film, "a")
		l.gets("c")
		l.store("second", film+"2", "a", "b")
		began := time.Now()
		l.gets("c")
		if took := time.Since(began); took > time.Second {
			t.Errorf("it took %v", took)
		}
		l.store("third", film+"3", "a")
		l.gets("c")
	})
}
