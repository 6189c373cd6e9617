package follow

import (
	"strings"
	"testing"

	"lanjobs/cli/terminal/report"
	"lanjobs/task/format/apitype"
)

func TestATerminalKeepsEachStartOverOnce(t *testing.T) {
	s, out := terminal(100, "NO_COLOR")
	d := Brief(report.New(s))
	j := apitype.JobView{ID: "j", Shards: apitype.Counts{Total: 3}, Stages: []apitype.StageView{{Name: "main"}}}
	for _, names := range [][]string{nil, {"b.wav"}, {"b.wav"}, {"a.wav", "b.wav"}} {
		j.Stages[0].StartedOver = names
		d.update([]apitype.JobView{j})
	}
	d.close()
	text := out.String()
	if strings.Count(text, "a.wav.\n") != 1 || strings.Count(text, "b.wav") != 1 {
		t.Errorf("the terminal has %q", text)
	}
}
