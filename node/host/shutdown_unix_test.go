//go:build unix

package host

import "testing"

func TestShutsDown(t *testing.T) {
	for said, want := range map[string]bool{"stopping\n": true, "running\n": false, "degraded\n": false, "offline\n": false, "": false} {
		if got := shutsDown(said); got != want {
			t.Errorf("systemctl says %q: %v", said, got)
		}
	}
}
