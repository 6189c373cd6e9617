package memnet_test

import (
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport/memnet"
)

func TestDataWaitsBehindTheWorkOfASharedCPU(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, began := memnet.New(), time.Now()
		defer n.Close()
		near, far := stream(t, n, "a", "b")
		var shared memnet.CPU
		n.Host("b").RunOn(&shared)
		n.Host("c").RunOn(&shared)
		n.Host("b").Work(time.Second)
		if done := n.Host("c").Work(2 * time.Second); done.Sub(began) != 3*time.Second {
			t.Errorf("the second piece of work is done after %s", done.Sub(began))
		}
		write(t, far, "to the idle host")
		write(t, near, "to the busy host")
		if _, err := readWithin(near, time.Millisecond); err != nil {
			t.Errorf("the idle host: %v", err)
		}
		if _, err := readWithin(far, time.Minute); err != nil || time.Since(began) != 3*time.Second {
			t.Errorf("the busy host reads after %s: %v", time.Since(began), err)
		}
	})
}
