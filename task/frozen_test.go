package task

import "testing"

// The texts in these tests are those that released nodes send.

func TestParseNodeReason(t *testing.T) {
	for text, want := range map[string]NodeReason{"": NodeOtherReason, "no answer for 1 minute": NodeOtherReason, "asleep": NodeFellAsleep, "slept 7h12m": NodeWokeUp} {
		if got := ParseNodeReason(text); got != want {
			t.Errorf("%q: %d, want %d", text, got, want)
		}
	}
	if got := ReasonSlept("7h12m"); got != "slept 7h12m" {
		t.Errorf("a node that woke up stores %q", got)
	}
}

func TestLimitsKeepTheirReleasedTexts(t *testing.T) {
	for text, want := range map[string]LimitsKind{
		"":                          LimitsUnknown,
		"cgroup":                    LimitsEnforced,
		"cgroup: memory, pids only": LimitsEnforced,
		"not enforced: darwin has no control groups":                          LimitsUnsupported,
		"not enforced: this system has no control groups of version 2":        LimitsUnsupported,
		"not enforced: cgroup v2 has no controllers here (memory, cpu, pids)": LimitsUnsupported,
		"not enforced: other programs run in the node's control group /x":     LimitsUnavailable,
	} {
		if got := ParseLimits(text); got.Kind != want || got.String() != text {
			t.Errorf("%q is read as %#v, want the kind %d", text, got, want)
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

func TestMessageOfAnOlderNodeBecomesANeed(t *testing.T) {
	st := StageSpec{Paths: []string{"/mnt", "/mnt/nas"}, Programs: []string{"cc"}, User: "anna", Run: "x", Shell: "zsh"}
	for message, want := range map[string]Need{"path /mnt/nas does not exist": {NeedFolder, "/mnt/nas"}, "user anna: unknown": {NeedUser, "anna"},
		"shell zsh: not on PATH": {NeedShell, "zsh"}, "program cc: not on PATH (/mnt/nas/bin)": {NeedProgram, "cc"}, "no disks yet": {}} {
		if got := st.Lacked(Need{}, message); got != want {
			t.Errorf("%q: %q, want %q", message, got, want)
		}
	}
	if typed := (Need{NeedFile, "a"}); st.Lacked(typed, "path /mnt: a") != typed {
		t.Error("a message has overruled the typed field")
	}
}
