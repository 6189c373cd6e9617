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

func TestIsTransfer(t *testing.T) {
	for text, want := range map[string]bool{"fetching a.mov (2 GB)": true, "saving 3 files": true, "frame 12": false, "": false} {
		if IsTransfer(text) != want {
			t.Errorf("%q: want %v", text, want)
		}
	}
}

func TestDetailOmitsWhatTheOutcomeAlreadySays(t *testing.T) {
	for _, c := range []struct {
		outcome Outcome
		shown   bool
	}{
		{Outcome{End: EndExited, ExitCode: 1}, false},
		{Outcome{End: EndExited, ExitCode: 1, Message: "no such program"}, true},
		{Outcome{End: EndStartFailed, Message: "no such folder"}, false},
		{Outcome{End: EndCancelled, Message: "stopped: cancel"}, false},
		{Outcome{End: EndDrained, Message: "its machine goes to sleep"}, false},
		{Outcome{End: EndSignal, Signal: 9, Message: "killed by signal 9"}, false},
		{Outcome{End: EndSignal, Signal: 9, Message: "killed by signal 9; processes that survived SIGKILL: [7]"}, true},
		{Outcome{End: EndTimeout, Message: "the job allows 1m (timeout)"}, true},
	} {
		if got := c.outcome.Detail(); (got != "") != c.shown {
			t.Errorf("%#v: detail %q", c.outcome, got)
		}
	}
}
