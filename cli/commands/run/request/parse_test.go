package request

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/command"
	"lanjobs/task/system/systemtest/tier"
)

// typedAt is the environment of the user who types a command. A launcher has none of its variables.
var (
	typedAt = Environment{Dir: "/home/anna", GOOS: "linux", Getenv: func(name string) string { return "value of " + name }}
	runAt   = Environment{Dir: "/home/anna", GOOS: "linux", Getenv: func(string) string { return "" }}
)

// parseTyped returns the request for typed arguments. Words are divided by spaces, and ~ stands for a space in a word.
func parseTyped(t *testing.T, text string) *Request {
	t.Helper()
	words := strings.Fields(text)
	for i := range words {
		words[i] = strings.ReplaceAll(words[i], "~", " ")
	}
	r, err := typeWords(words)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return r
}

func typeWords(words []string) (*Request, error) {
	sorted, _, err := definition().Sort(words)
	if err != nil {
		return nil, err
	}
	sorted, _ = definition().JoinRepeats(sorted)
	return parseSorted(sorted, typedAt)
}

// meaning returns a request without the spelling of its invocation.
func meaning(r *Request) Request {
	m := *r
	m.invocation = invocation{}
	return m
}

// valuesOf returns some values that a flag may take.
func valuesOf(f command.Flag) []string {
	switch f.Value.(type) {
	case bool:
		return []string{"true", "false"}
	case int:
		return []string{"2", "010"}
	}
	switch {
	case f.Choices != nil:
		return f.Choices
	case f.Name == "set":
		return []string{"timeout=1h", "env.A", "env.A=${B} 'c'", "env.B=", "name=n", "parallelism=3", "workdir=", "shards.lines=list", "broadcast=true",
			"schedule.overlap=allow", "placement.require=gpu", "placement={programs: [sh]}", "resources={cpu: 2}", "results=out"}
	}
	return []string{"a", "2", "5m", "6Gi", "in/*.mov", "b=c,d", "two words", "-", "--"}
}

func randomLine(random *rand.Rand) (words []string) {
	common := []string{"schedule", "set", "require", "each", "results"}
	for range random.IntN(6) {
		f := flags[random.IntN(len(flags))]
		if random.IntN(2) == 0 {
			f = *command.FindFlag(flags, common[random.IntN(len(common))])
		}
		values := valuesOf(f)
		value := values[random.IntN(len(values))]
		switch spelling := random.IntN(3); {
		case spelling == 0:
			words = append(words, "--"+f.Name+"="+value)
		case !f.TakesValue():
			words = append(words, "--"+f.Name)
		case spelling == 1 && f.Short != "":
			words = append(words, "-"+f.Short, value)
		default:
			words = append(words, "--"+f.Name, value)
		}
	}
	ends := [][]string{{"--", "true"}, {"--", "sh", "-c", "x {}", "--each", "--"}, {"job.yaml"}, {"video", "a b.mov", "crf=-1"}}
	return append(words, ends[random.IntN(len(ends))]...)
}

// Args repeats the typed arguments. So this shows that they mean the same without the person's variables, and not what they mean:
// flags_test.go does that.
func TestParsingTheArgumentsOfARequestGivesTheSameRequest(t *testing.T) {
	tier.Slow(t)
	random := rand.New(rand.NewPCG(51, 1))
	valid, scheduled := 0, 0
	for range 10_000 {
		words := randomLine(random)
		r, err := typeWords(words)
		if err != nil {
			continue
		}
		valid++
		requests := []*Request{r}
		if r.Schedule != nil && r.NeedsLauncher() {
			scheduled++
			each, err := r.EachRun("mini")
			if err != nil {
				t.Fatalf("%q is accepted, but not its runs: %v", words, err)
			}
			each.List.HasHeader = each.Set["shards.header"] == "true" // a run needs no --header, so its arguments lack it
			requests = append(requests, each)
		}
		for _, want := range requests {
			mustSurviveItsArgs(t, want)
		}
	}
	if valid < 2000 || scheduled < 50 {
		t.Errorf("only %d invocations were valid, and %d of them need a launcher", valid, scheduled)
	}
}

func mustSurviveItsArgs(t *testing.T, want *Request) {
	t.Helper()
	parsed, err := Parse(want.Args(), runAt)
	if err != nil {
		t.Fatalf("%q: %v", want.Args(), err)
	}
	launched, err := typeWords(want.Args())
	if err != nil {
		t.Fatalf("%q: %v", want.Args(), err)
	}
	for _, got := range []*Request{parsed, launched} {
		if !reflect.DeepEqual(meaning(got), meaning(want)) {
			t.Fatalf("%q:\n got %+v\nwant %+v", want.Args(), meaning(got), meaning(want))
		}
	}
	if !slices.Equal(parsed.Args(), want.Args()) {
		t.Fatalf("%q became %q", want.Args(), parsed.Args())
	}
}

func TestStoredArgumentsHaveTheVariablesOfAPattern(t *testing.T) {
	env := typedAt
	env.Environ = func() []string { return []string{"OMP_A=1", "OMP_B=2", "TOKEN=secret"} }
	r, err := Parse([]string{"--set", "env.OMP_*", "--set", "env.OMP_B=typed", "--set", "env.NONE_*", "--", "true"}, env)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"--set=env.OMP_B=typed", "--set=env.OMP_A=1", "--", "true"}
	if got := r.Args(); !slices.Equal(got, want) {
		t.Errorf("got the arguments %q, want %q", got, want)
	}
}
