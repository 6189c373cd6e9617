package task

import "testing"

func TestALostLeaseSaysWhy(t *testing.T) {
	for _, c := range []struct {
		o    Outcome
		want string
	}{
		{Outcome{End: EndLeaseExpired}, "lease was not renewed"},
		{Outcome{End: EndLeaseLost, Signal: 9}, "lease was not renewed"},
		{Outcome{End: EndLeaseLost, Message: "its guard process died, so it was killed"}, "its guard process died, so it was killed"},
	} {
		if got := c.o.String(); got != c.want {
			t.Errorf("%+v: %q", c.o, got)
		}
	}
}
