package nodeadmin

import (
	"strings"
	"testing"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
)

func TestJoinSaysWhatItHasDoneAboutAVPN(t *testing.T) {
	for _, c := range []struct {
		use   apitype.VPNUse
		level int
		want  string
	}{
		{apitype.VPNAllowed, vpnLevel, "lanjobs join LAN-ADDRESS"},
		{apitype.VPNAllowed, vpnLevel - 1, "0.13.0"},
		{apitype.VPNWithdrawn, vpnLevel, "no longer"},
	} {
		if got := vpnLine(c.use, c.level); !strings.Contains(got, c.want) {
			t.Errorf("%s at level %d: got %q, want %q in it", c.use, c.level, got, c.want)
		}
	}
	if got := vpnLine("", vpnLevel); got != "" {
		t.Errorf("without a VPN, got %q, want nothing", got)
	}
}

func TestQuietJoinReportsOnlyTheLossOfAVPN(t *testing.T) {
	for use, wantsText := range map[apitype.VPNUse]bool{"": false, apitype.VPNAllowed: false, apitype.VPNWithdrawn: true} {
		var stderr strings.Builder
		quiet := &screen.Screen{Stderr: &stderr, Quiet: true, Getenv: func(string) string { return "" }}
		noteVPN(&command.Call{Report: report.New(quiet)}, use, vpnLevel)
		if got := stderr.String(); (got != "") != wantsText {
			t.Errorf("%q: got %q on stderr, want a text: %v", use, got, wantsText)
		}
	}
}
