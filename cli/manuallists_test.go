package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/golden"
	"lanjobs/fsm"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/spec/recipe"
)

// The manual lists what the code defines, so a new alert rule or parameter cannot be forgotten there.
func TestGeneratedListsOfTheManual(t *testing.T) {
	goldenPart(t, "docs/reference/alerts.md", "alert rules", alertRuleList())
	goldenPart(t, "docs/reference/video.md", "parameters of video", parameterList(t, "video"))
	goldenPart(t, "docs/guides/blender.md", "parameters of blender", parameterList(t, "blender"))
}

// goldenPart compares a text with the part of a page between <!-- generated: NAME --> and <!-- end generated -->.
func goldenPart(t *testing.T, page, name, have string) {
	t.Helper()
	file := "../" + page
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	start := "<!-- generated: " + name + " -->\n"
	const end = "<!-- end generated -->\n"
	before, rest, hasStart := strings.Cut(string(text), start)
	want, after, hasEnd := strings.Cut(rest, end)
	have = "\n" + have + "\n"
	switch {
	case !hasStart || !hasEnd:
		t.Errorf("%s has no part between %q and %q", page, start, end)
	case *golden.Update:
		if err := os.WriteFile(file, []byte(before+start+have+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
	case have != want:
		t.Errorf("the %s in %s differ from the code (go test ./cli -update writes them again):\n%s", name, page, have)
	}
}

// alertRuleList returns the alert rules as Markdown, with a list for each default severity.
func alertRuleList() string {
	lists := map[task.Severity]string{}
	for _, rule := range alerts.Rules(&fsm.State{}) {
		delay := ""
		if rule.AfterSeconds > 0 {
			delay = " (" + delayInWords(time.Duration(rule.AfterSeconds)*time.Second) + ")"
		}
		lists[rule.Severity] += fmt.Sprintf("- `%s`%s: %s.\n", rule.Name, delay, rule.About)
	}
	return "These rules have the severity `high`, and are urgent:\n\n" + lists[task.SeverityHigh] +
		"\nThese have the severity `low`:\n\n" + lists[task.SeverityLow] +
		"\nThese have the severity `note`, so they are listed but not sent:\n\n" + lists[task.SeverityNote] +
		"\nThese are `off`:\n\n" + lists[task.SeverityOff]
}

// delayInWords returns a duration in the largest unit that divides it.
func delayInWords(delay time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case delay%day == 0:
		return fmt.Sprintf("%dd", delay/day)
	case delay%time.Hour == 0:
		return fmt.Sprintf("%dh", delay/time.Hour)
	case delay%time.Minute == 0:
		return fmt.Sprintf("%dm", delay/time.Minute)
	}
	return delay.String()
}

// parameterList returns the parameters of a recipe as a Markdown list.
func parameterList(t *testing.T, name string) string {
	text, found := recipe.Text(name)
	if !found {
		t.Fatalf("there is no recipe %s", name)
	}
	var list strings.Builder
	for _, param := range recipe.Describe(text).Params {
		fmt.Fprintf(&list, "- `%s`: %s.", param.Name, strings.ReplaceAll(param.Help, "*", `\*`))
		if len(param.Choices) > 0 {
			fmt.Fprintf(&list, " It is one of %s.", strings.Join(param.Choices, ", "))
		}
		if param.Default != "" {
			fmt.Fprintf(&list, " The default is `%s`.", param.Default)
		}
		list.WriteString("\n")
	}
	return list.String()
}
