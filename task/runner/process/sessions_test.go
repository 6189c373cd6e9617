//go:build unix

package process

import (
	"maps"
	"testing"
)

func TestSessionsFollowChildrenAndSpareReusedIDs(t *testing.T) {
	now, members := Sessions{10: 5, 20: 5, 30: 5}.Follow([]Info{
		{PID: 13, PPID: 1, SID: 12, Start: 8},  // an orphan in the new session
		{PID: 12, PPID: 11, SID: 12, Start: 7}, // has called setsid
		{PID: 11, PPID: 1, SID: 10, Start: 6},  // its leader has ended
		{PID: 20, PPID: 1, SID: 20, Start: 9},  // a stranger with a reused pid
		{PID: 21, PPID: 20, SID: 20, Start: 9},
	})
	if !maps.Equal(now, Sessions{10: 6, 12: 8}) || len(members) != 3 {
		t.Errorf("%v, %v", now, members)
	}
}
