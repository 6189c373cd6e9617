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
	for use, want := range map[apitype.VPNUse]string{apitype.VPNAllowed: "lanjobs join LAN-ADDRESS", apitype.VPNWithdrawn: "no longer"} {
		if got := vpnLine(use); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q in it", use, got, want)
		}
	}
	if got := vpnLine(""); got != "" {
		t.Errorf("without a VPN, got %q, want nothing", got)
	}
}

func TestQuietJoinReportsOnlyTheLossOfAVPN(t *testing.T) {
	for use, wantsText := range map[apitype.VPNUse]bool{"": false, apitype.VPNAllowed: false, apitype.VPNWithdrawn: true} {
		var stderr strings.Builder
		quiet := &screen.Screen{Stderr: &stderr, Quiet: true, Getenv: func(string) string { return "" }}
		noteVPN(&command.Call{Report: report.New(quiet)}, use)
		if got := stderr.String(); (got != "") != wantsText {
			t.Errorf("%q: got %q on stderr, want a text: %v", use, got, wantsText)
		}
	}
}
