package request

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func TestWindowsPathsBecomePatterns(t *testing.T) {
	for typed, want := range map[string]string{`.\in\*.mov`: "./in/*.mov", `out\{/.}.mp4`: "out/{/.}.mp4", `in\film \[2024\].mov`: `in/film \[2024\].mov`} {
		if got := withSlashes.Replace(typed); got != want {
			t.Errorf("%s: %s", typed, got)
		}
	}
}

func TestPowerShellKeepsOnlyQuotedPlaceholders(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "pwsh", "printf")
	words := func(invocation string) []string {
		out, err := exec.Command("pwsh", "-NoProfile", "-Command", `& (Get-Command printf -CommandType Application)[0] '%s\n' `+invocation).Output()
		if err != nil {
			t.Fatal(err)
		}
		return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	}
	if got := words(`--each "in/*.mov" -- ffmpeg -i {} ./{/.}.mp4`); !powerShellAteBraces(got) {
		t.Errorf("without quotes: %q", got)
	}
	got := words(`--each "in/*.mov" -- ffmpeg -i "{}" "./{/.}.mp4"`)
	if !slices.Equal(got, []string{"--each", "in/*.mov", "--", "ffmpeg", "-i", "{}", "./{/.}.mp4"}) || powerShellAteBraces(got) {
		t.Errorf("with quotes: %q", got)
	}
}
