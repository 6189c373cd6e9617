package paste

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

// The tests of quoting are in cli/tests/rules. They ask real shells.

func bracketed(text string) string { return strings.NewReplacer(begin, "[", end, "]").Replace(text) }

func TestCommandsNest(t *testing.T) {
	inner := Command("lanjobs get %s", []string{"j7", "j8"})
	if got := bracketed(Command("sudo %s --tail %d", Raw(inner), 5)); got != "[sudo lanjobs get j7 j8 --tail 5]" {
		t.Error(got)
	}
}

func TestStartNeverCutsACommand(t *testing.T) {
	text := "Type: " + Command("lanjobs rm j7k3q9") + " now"
	for n, want := range map[int]string{3: "Typ", 6: "Type: ", 20: "Type: ", 23: "Type: lanjobs rm j7k3q9", 99: "Type: lanjobs rm j7k3q9 now"} {
		if got := Start(text, n); got != want {
			t.Errorf("%d bytes: %q, want %q", n, got, want)
		}
	}
}

func TestStored(t *testing.T) {
	for text, want := range map[string]string{
		"lanjobs logs j7   Run it again: lanjobs retry j7":  "[lanjobs logs j7]   Run it again: [lanjobs retry j7]",
		"A service is exempt: sudo lanjobs service install": "A service is exempt: [sudo lanjobs service install]",
		"why: lanjobs show j7 · or wait":                    "why: [lanjobs show j7] · or wait",
		"Free some space. lanjobs needs it.":                "Free some space. lanjobs needs it.",
	} {
		if got := bracketed(Stored(text)); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestLogsHaveNoMarks(t *testing.T) {
	var out strings.Builder
	advice := "type: " + Command("lanjobs status")
	slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: PlainAttr})).Warn(advice, "help", advice, "error", errors.New(advice))
	if strings.Count(out.String(), `"type: lanjobs status"`) != 3 {
		t.Error(out.String())
	}
}

func TestANoncharacterOfAUserStays(t *testing.T) {
	var all strings.Builder
	for r := rune(0xFDD0); r <= 0xFDEF; r++ {
		all.WriteRune(r)
	}
	if text := all.String(); Plain(text) != text || string(PlainJSON([]byte(text))) != text {
		t.Errorf("%q has changed", text)
	}
}

// Schedules store what QuoteForSh returns.
func TestQuoteForSh(t *testing.T) {
	for word, want := range map[string]string{"é_@%+=:,./-1": "é_@%+=:,./-1", "=ls": "=ls", "": "''", "it's": `'it'\''s'`, "a\n": "'a\n'", "\xff": "'\xff'"} {
		if got := QuoteForSh(word); got != want {
			t.Errorf("%q: %s, want %s", word, got, want)
		}
	}
}

func TestQuoteForWindows(t *testing.T) {
	for word, want := range map[string]string{
		`C:\Users\me`: `C:\Users\me`, `C:\Program Files\x`: `"C:\Program Files\x"`, "it's": `"it's"`, "$5, it's": `'$5, it''s'`, "-a.b": `"-a.b"`,
		`.\My Videos\`: `$(if ($PSNativeCommandArgumentPassing) {'.\My Videos\'} else {throw 'this needs PowerShell 7.3 or later'})`,
		"a\tb":         `"a$([char]::ConvertFromUtf32(9))b"`,
	} {
		if got := quoteForWindows(word); got != want {
			t.Errorf("%q: %s, want %s", word, got, want)
		}
	}
}
