package bell_test

import (
	"testing"

	"lanjobs/task/bell"
)

func TestRingWakesAllWaiters(t *testing.T) {
	var b bell.Bell
	b.Ring() // nobody waits
	one, two := b.Changed(), b.Changed()
	select {
	case <-one:
		t.Fatal("it rang before they asked")
	default:
	}
	b.Ring()
	<-one
	<-two
	select {
	case <-b.Changed():
		t.Fatal("an old ring is heard again")
	default:
	}
}

func TestWakeStaysUntilItIsTaken(t *testing.T) {
	c := make(chan struct{}, 1)
	bell.Wake(c)
	bell.Wake(c)
	<-c
	select {
	case <-c:
		t.Fatal("two wake-ups were kept")
	default:
	}
}
