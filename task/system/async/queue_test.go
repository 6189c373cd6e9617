package async

import (
	"slices"
	"testing"
	"testing/synctest"
)

func TestQueueBatchesItemsInOrderUpToItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []string
		open := make(chan struct{})
		q := Queue[byte]{Limit: 3, Handle: func(b []byte) { <-open; got = append(got, string(b)) }}
		<-q.Idle()
		q.Add('a')
		synctest.Wait()
		if !q.Add('b', 'c') || q.Add('x', 'y') || !q.Add('d') {
			t.Error("the limit is not 3")
		}
		close(open)
		<-q.Idle()
		q.Add('e')
		<-q.Idle()
		if want := []string{"a", "bcd", "e"}; !slices.Equal(got, want) {
			t.Errorf("batches %q, want %q", got, want)
		}
	})
}
