package command

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/typo"
)

// Takes is a bit set of the common flags, such as --output or --wait, that a command accepts.
type Takes uint

const (
	TakesNode     Takes = 1 << iota // accepts --data-dir, --cluster and --timeout, for requests to a node
	TakesOutput                     // accepts --output
	TakesWatch                      // accepts --watch
	TakesWait                       // accepts --wait and --timeout
	TakesSelector                   // accepts --selector
	TakesYes                        // accepts --yes
	TakesDryRun                     // accepts --dry-run
	TakesDataDir                    // accepts --data-dir, but sends no requests to a node
	TakesCSV                        // accepts --output with the further format csv; use it instead of TakesOutput
)

var (
	outputs = []string{"table", "wide", "json", "yaml", "name"}
	colors  = []string{"auto", "always", "never"}
)

// outputFlag returns --output. It reads LANJOBS_FORMAT, because running tasks use LANJOBS_OUTPUT for a file name.
func outputFlag(t Takes) Flag {
	f := Flag{Name: "output", Short: "o", Env: "LANJOBS_FORMAT", Choices: outputs, Usage: "output `FORMAT`: " + strings.Join(outputs, ", ")}
	if t&TakesCSV != 0 {
		f.Choices = append(slices.Clip(outputs), "csv")
		f.Usage += "; for show also csv"
	}
	return f
}

// CommonFlags returns the flags that many commands share.
func CommonFlags(t Takes) []Flag {
	rows := []struct {
		when Takes
		flag Flag
	}{
		{TakesOutput | TakesCSV, outputFlag(t)},
		{TakesWatch, Flag{Name: "watch", Value: false, Short: "w", Env: "LANJOBS_WATCH", Usage: "keep running and show changes as they happen"}},
		{TakesWait, Flag{Name: "wait", Value: false, Env: "LANJOBS_WAIT", Usage: "wait until the work has finished"}},
		{TakesNode | TakesWait, Flag{Name: "timeout", Value: time.Duration(0), Env: "LANJOBS_TIMEOUT", Rare: true, Usage: "stop waiting after `TIME` (30s, 5m) with exit code 8"}},
		{TakesSelector, Flag{Name: "selector", Short: "l", List: true, Env: "LANJOBS_SELECTOR", Usage: "show only items with these `LABELS`: group=encoders,os!=windows"}},
		{TakesYes, Flag{Name: "yes", Value: false, Short: "y", Env: "LANJOBS_YES", Rare: true, Usage: "do not ask for confirmation"}},
		{TakesDryRun, Flag{Name: "dry-run", Value: false, Short: "n", Env: dryRunVar, Usage: "check only, change nothing"}},
		{TakesNode, Flag{Name: "cluster", Env: "LANJOBS_CLUSTER", Rare: true, Usage: "use cluster `NAME`, through the local node or a login"}},
		{TakesNode | TakesDataDir, Flag{Name: "data-dir", Env: "LANJOBS_DATA_DIR", Rare: true, Usage: "use the node with data folder `DIR`"}},
		{^Takes(0), Flag{Name: "color", Env: "LANJOBS_COLOR", Choices: colors, Rare: true, Usage: "`WHEN` to use colours: auto, always, never"}},
		{^Takes(0), Flag{Name: "quiet", Value: false, Short: "q", Env: "LANJOBS_QUIET", Rare: true, Usage: "do not print hints or progress"}},
		{^Takes(0), Flag{Name: "verbose", Value: false, Short: "v", Rare: true, Usage: "show all details at a terminal, as a log has them"}},
		{^Takes(0), Flag{Name: "help", Short: "h", Value: false, Rare: true, Usage: "show this help"}},
	}
	var out []Flag
	for _, r := range rows {
		if r.when&t != 0 || r.when == ^Takes(0) {
			out = append(out, r.flag)
		}
	}
	return out
}

// AllFlags returns the flags of a command together with its common flags.
func (cmd *Command) AllFlags() []Flag {
	return slices.Concat(cmd.Flags, CommonFlags(cmd.Takes))
}

// options holds the values of flags that many commands share. The flags for output and connection are in Screen and Reach
// instead.
type options struct {
	Wait        bool
	Timeout     time.Duration
	Selector    []task.Requirement
	Yes, DryRun bool
}

func (c *Call) readOptions() (err error) {
	u := c.Flags
	c.Opt = options{Wait: u.Bool("wait"), Timeout: u.Duration("timeout"), Yes: u.Bool("yes"), DryRun: u.Bool("dry-run")}
	c.Screen.Quiet, c.Screen.Watching = u.Bool("quiet"), u.Bool("watch")
	c.Screen.Verbose = u.Bool("verbose")
	c.Reach.Cluster, c.Reach.Folder = u.String("cluster"), u.String("data-dir")
	c.Screen.Format, c.Screen.Color = u.String("output"), u.String("color")
	for _, f := range c.Command.AllFlags() {
		if err := f.checkAllowed(u); err != nil {
			return err
		}
	}
	c.Opt.Selector, err = ParseSelector(u.String("selector"))
	return err
}

// OneOf returns an error unless word is empty or one of words.
func OneOf(flag, word string, words []string) error {
	if word == "" || slices.Contains(words, word) {
		return nil
	}
	advice := DidYouMean(words, word)
	if flag == "--output" && word == "csv" {
		advice = " Only run and show print CSV, as in: " + paste.Command("lanjobs show JOB -o csv")
	}
	return fmt.Errorf("%s %q is not one of %s.%s", flag, word, strings.Join(words, ", "), advice)
}

// ParseSelector reads conditions such as "group=encoders,os!=windows,arch in (amd64,arm64),ssd".
func ParseSelector(s string) ([]task.Requirement, error) {
	var out []task.Requirement
	for _, part := range SplitOutsideParens(s) {
		r, ok := validate.ParseRequirement(part)
		if !ok {
			return nil, fmt.Errorf("%q is not a label condition: write group=encoders, os!=windows, \"arch in (amd64,arm64)\" or ssd, with commas between", part)
		}
		out = append(out, r)
	}
	return out, nil
}

func SplitOutsideParens(s string) []string {
	var out []string
	depth, start := 0, 0
	for i, r := range s {
		switch {
		case r == '(':
			depth++
		case r == ')':
			depth--
		case r == ',' && depth == 0:
			out = append(out, s[start:i])
			start = i + 1
		}
	}
	if rest := s[start:]; strings.TrimSpace(rest) != "" || start > 0 {
		out = append(out, rest)
	}
	return out
}

// Selects reports whether the labels of a machine, job or schedule match --selector.
func (c *Call) Selects(n task.NodeInfo) bool {
	n.Labels = slices.SortedFunc(slices.Values(n.Labels), func(a, b task.KV) int { return strings.Compare(a.Name, b.Name) })
	return len(task.Unmatched(c.Opt.Selector, &n)) == 0
}

// DidYouMean suggests a correction for a misspelt word, to append to an error message. It returns "" if none of words is similar.
func DidYouMean(words []string, word string) string {
	return screen.Optional(" Did you mean %q?", Nearest(words, word))
}

// Nearest returns the entry of words that the user probably meant: a similar one, or the only one that starts with word. Otherwise it returns
// "".
func Nearest(words []string, word string) string {
	if w := typo.Nearest(words, word); w != "" || len(word) < 2 {
		return w
	}
	longer := slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !strings.HasPrefix(w, strings.ToLower(word)) })
	if len(longer) != 1 {
		return ""
	}
	return longer[0]
}
