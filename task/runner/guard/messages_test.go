package guard

import (
	"bufio"
	"bytes"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/task"
)

func TestFrames(t *testing.T) {
	d := task.Deadlines{Term: 1, Kill: 2, End: 3}
	var buf []byte
	for _, m := range []*Message{
		{Op: OpStart, X: "x1", Deadlines: &d, Launch: &Launch{Args: []string{"a", ""}}, Blob: []byte(`{"r":1}`)},
		{Op: "of another version", X: "x2"},
		{Op: OpExit, X: "x3", Exit: &Exit{Code: 5}},
	} {
		var err error
		if buf, err = appendFrame(buf, m); err != nil {
			t.Fatal(err)
		}
	}
	r := bufio.NewReader(bytes.NewReader(buf))
	first, err := ReadFrame(r)
	if err != nil || first.X != "x1" || *first.Deadlines != d || len(first.Launch.Args) != 2 || string(first.Blob) != `{"r":1}` {
		t.Errorf("%+v %v", first, err)
	}
	if m, err := ReadFrame(r); err != nil || m.X != "x2" {
		t.Errorf("%+v %v", m, err)
	}
	if m, err := ReadFrame(r); err != nil || m.Exit.Code != 5 || len(m.Blob) != 0 {
		t.Errorf("%+v %v", m, err)
	}
	if _, err := ReadFrame(r); err == nil {
		t.Error("a frame out of nothing")
	}
	if _, err := ReadFrame(bufio.NewReader(strings.NewReader("\xff\xff\xff\xff\x00\x00\x00\x00"))); err == nil {
		t.Error("a frame of 4 GiB was taken")
	}
	if _, err := appendFrame(nil, &Message{Blob: make([]byte, maxFrame+1)}); err == nil {
		t.Error("too large a frame was made")
	}
}

// A message that is queued during a write must not overwrite the bytes of that write, whatever sizes the earlier messages had.
func TestOutboxKeepsMessagesIntactAfterALargeOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, peer := net.Pipe()
		defer conn.Close()
		out, in := NewOutbox(conn), bufio.NewReader(peer)
		for i, size := range []int{10, 2 << 20, 10, 10, 10} {
			if err := out.Send(&Message{Pid: i + 1, Blob: make([]byte, size)}); err != nil {
				t.Fatal(err)
			}
			if i > 0 { // the previous message is still being written
				if m, err := ReadFrame(in); err != nil || m.Pid != i {
					t.Fatalf("message %d: %+v, %v", i, m, err)
				}
			}
			synctest.Wait()
		}
	})
}

// Only the bytes that are unread count for the limit.
func TestOutboxGivesUpOnAReceiverThatStopsReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, peer := net.Pipe()
		out, in, large := NewOutbox(conn), bufio.NewReader(peer), &Message{Blob: make([]byte, maxOutbox/4)}
		for range 5 {
			if err := out.Send(large); err != nil {
				t.Fatal(err)
			}
			if _, err := ReadFrame(in); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		for unread := 1; unread <= 4; unread++ {
			if err := out.Send(large); (err == nil) != (unread < 4) || out.Alive() != (unread < 4) {
				t.Errorf("with %d unread messages: %v", unread, err)
			}
		}
	})
}
