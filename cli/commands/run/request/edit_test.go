package request

import (
	"slices"
	"testing"
)

func TestChangeOfAStoredCommandLine(t *testing.T) {
	const shown = "lanjobs run --schedule 5m --set env.TOKEN --set 'retry={attempts: 2, max: 1h}' --require 'node in (a,b),ssd' --image old -- x --on y"
	r, err := ParseCommandLine(shown, map[string]string{"env.TOKEN": "secret"}, Environment{Dir: "/work", Getenv: func(string) string { return "of this shell" }})
	if err != nil {
		t.Fatal(err)
	}
	r, err = r.With(Change{When: "@daily", On: "c", Set: map[string]string{"retry.attempts": "5", "image": "new"}})
	if err != nil {
		t.Fatal(err)
	}
	const want = "lanjobs run --schedule @daily --set env.TOKEN --require ssd --set image=new --set retry.attempts=5 --set retry.max=1h --on c -- x --on y"
	if r.CommandLine() != want || !slices.Contains(r.Args(), "--set=env.TOKEN=secret") {
		t.Errorf("%s\n%q", r.CommandLine(), r.Args())
	}
}
