package identity_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

func TestJoinTokenSurvivesRetyping(t *testing.T) {
	l := newCluster(t, "home")
	token := identity.NewJoinToken(l.ca.Fingerprint())
	text := token.String()
	if !strings.HasPrefix(text, "LJ1-") || strings.ContainsAny(text[4:], "ILOU") {
		t.Errorf("token %s", text)
	}
	for _, way := range []string{
		text, strings.ToLower(text), "  " + text + "\r\n", strings.NewReplacer("0", "o", "1", "l").Replace(text),
	} {
		got, err := identity.ParseJoinToken(way)
		if err != nil || got != token {
			t.Errorf("%q: %+v, %v", way, got, err)
		}
	}
	if !token.Matches(l.ca.Fingerprint()) || token.Matches(newCluster(t, "home").ca.Fingerprint()) {
		t.Error("the pin does not tell clusters apart")
	}
	if another := identity.NewJoinToken(l.ca.Fingerprint()); another.Secret == token.Secret {
		t.Error("two tokens have one secret")
	}
}

func TestInvalidJoinTokensAreExplained(t *testing.T) {
	text := identity.NewJoinToken(newCluster(t, "home").ca.Fingerprint()).String()
	other := "0"
	if text[20] == '0' {
		other = "7"
	}
	for _, c := range []struct{ name, text, want string }{
		{"empty", "", "is empty"},
		{"blanks", " \t\n", "is empty"},
		{"broken over two lines", text[:30] + "\n" + text[30:], "space or line break"},
		{"a space", text[:30] + " " + text[30:], "space or line break"},
		{"something else", "SWMTKN-1-abc", "not a join token"},
		{"another version", "LJ2" + text[3:], "not a join token"},
		{"its first half", text[:31], "cut off: 31 characters of"},
		{"cut by one", text[:len(text)-1], "cut off"},
		{"pasted twice", text + text, "too long"},
		{"a slip", text[:20] + other + text[21:], "typing error"},
		{"a sign that no token has", text[:20] + "!" + text[21:], "typing error"},
		{"hyphen moved", text[:29] + "-" + text[29:30] + text[31:], "typing error"},
	} {
		_, err := identity.ParseJoinToken(c.text)
		if !errors.Is(err, task.ErrInvalid) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
		if err != nil && len(c.text) > 8 && strings.Contains(err.Error(), c.text[4:8]) {
			t.Errorf("%s: the error repeats the token: %v", c.name, err)
		}
	}
}

func TestOnlyTheHashOfASecretIsNeeded(t *testing.T) {
	token := identity.NewJoinToken(newCluster(t, "home").ca.Fingerprint())
	hash := identity.HashSecret(token.Secret)
	if !bytes.Equal(identity.HashSecret(token.Secret), hash) {
		t.Error("the right secret does not match")
	}
	for _, wrong := range []string{"", " ", token.Secret[:25], token.Secret + "0", strings.ToLower(token.Secret), string(hash)} {
		if bytes.Equal(identity.HashSecret(wrong), hash) {
			t.Errorf("%q matches", wrong)
		}
	}
	if bytes.Equal(identity.HashSecret(""), nil) {
		t.Error("no secret matches no hash")
	}
}

func FuzzParseJoinToken(f *testing.F) {
	token := identity.JoinToken{Pin: [16]byte{1, 2, 3}, Secret: "00112233445566778899AABBCC"}
	f.Add(token.String())
	f.Add("LJ1-")
	f.Add("lj1-ÿ-" + strings.Repeat("ı", 60))
	f.Fuzz(func(t *testing.T, text string) {
		got, err := identity.ParseJoinToken(text)
		if err != nil {
			return
		}
		again, err := identity.ParseJoinToken(got.String())
		if err != nil || again != got {
			t.Errorf("%q gives %+v, written and read again %+v, %v", text, got, again, err)
		}
	})
}

func TestPairCodes(t *testing.T) {
	seen := map[identity.PairCode]bool{}
	for range 1000 {
		c := identity.NewPairCode()
		if seen[c] {
			t.Fatalf("%s twice", c)
		}
		seen[c] = true
		if text := c.String(); len(text) != 9 || text[4] != '-' || strings.ContainsAny(text, "ILOU") {
			t.Fatalf("shown as %s", text)
		}
		for _, typed := range []string{c.String(), strings.ToLower(c.String()), string(c), " " + string(c) + "\n", string(c[:4]) + " " + string(c[4:]), string(c[:4]) + "–" + string(c[4:]),
			strings.NewReplacer("0", "O", "1", "l").Replace(c.String()), strings.NewReplacer("0", "o", "1", "I").Replace(c.String())} {
			if got, err := identity.ParsePairCode(typed); err != nil || got != c {
				t.Fatalf("%q is read as %q, %v", typed, got, err)
			}
		}
	}
}

func TestInvalidPairCodesAreRefused(t *testing.T) {
	for typed, why := range map[string]string{
		"":                       "it has 0 characters, not 8",
		"K7QF-2M9":               "it has 7 characters, not 8",
		"K7QF-2M9XX":             "it has 9 characters, not 8",
		"K7QF-2M9U":              "codes never contain U",
		"K7QF-2M9é":              "codes never contain É",
		"K7QF/2M9":               "codes never contain /",
		"LJ1-K7QF":               "it has 7 characters",
		strings.Repeat("x", 999): "it has 999 characters",
	} {
		_, err := identity.ParsePairCode(typed)
		p, ok := errors.AsType[*task.Problem](err)
		if !ok || !errors.Is(err, task.ErrInvalid) || !strings.Contains(p.Detail, why) || len(p.Detail) > 120 {
			t.Errorf("%q: %v, want %q", typed, err, why)
		}
	}
}
