package web

import (
	"html/template"
	"slices"
	"testing"

	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

func TestWaitingTaskShowsNoTime(t *testing.T) {
	for state, want := range map[string]string{"pending": "", "backoff": "", "failed": "2m09s"} {
		if got := shardTime(&apitype.ShardView{State: state, History: []apitype.AttemptView{{Seconds: 129}}}); got != want {
			t.Errorf("%s: got %q, want %q", state, got, want)
		}
	}
}

func TestProgressBarShowsEveryFinishedPart(t *testing.T) {
	for n, want := range map[apitype.Counts][]mark{
		{}:                                  nil,
		{Total: 4, Succeeded: 4}:            {{Class: "good", W: 100}},
		{Total: 4, Succeeded: 2, Failed: 2}: {{Class: "good", W: 50}, {Class: "bad", X: 50, W: 50}},
		{Total: 2, Assigned: 1, Pending: 1}: nil,
		{Total: 1e6, Succeeded: 1e6 - 1, Failed: 1}: {{Class: "good", W: 98.5}, {Class: "bad", X: 98.5, W: 1.5}},
	} {
		if got := barOf(n); !slices.Equal(got, want) {
			t.Errorf("%+v: %+v", n, got)
		}
	}
}

func TestPagesKeepCommandsWhole(t *testing.T) {
	hint := "<b>Fetch</b> them: " + paste.Command("lanjobs get j7 --into %s", "<a>  b")
	if got := fix(hint); got != "&lt;b&gt;Fetch&lt;/b&gt; them: <code>lanjobs get j7 --into "+template.HTML(template.HTMLEscapeString(paste.Quote("<a>  b")))+"</code>" {
		t.Error(got)
	}
	if got := cut(hint, 30); got != "<b>Fetch</b> them: …" {
		t.Error(got)
	}
}
