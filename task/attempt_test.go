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

func TestOnlyADrainIsCalledDrained(t *testing.T) {
	for message, want := range map[string]string{"": "drained", StoppedMessage(StopDrain): "drained", WentToSleep: "released: " + WentToSleep,
		"its machine yields": "released: its machine yields"} {
		if o := (Outcome{End: EndDrained, Message: message}); o.Brief() != want || o.Full() != want {
			t.Errorf("%q and %q, want %q", o.Brief(), o.Full(), want)
		}
	}
}
