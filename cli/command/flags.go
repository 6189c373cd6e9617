package command

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	urfave "github.com/urfave/cli/v2"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// Flag defines a command-line flag. The type of its default Value is the type of the flag; nil means a string.
type Flag struct {
	Name, Short string
	Usage       string   // the help text, with the name of the value in back quotes
	Value       any      // the default: a bool, int, int64, uint64, float64, time.Duration, Size, or []string for a repeatable flag
	Env         string   // the environment variable that is read if the flag is not given
	Choices     []string // the allowed values of a text flag; nil allows any text
	Min, Max    int      // the allowed range of an int flag; Max 0 means no upper limit
	MayBeEmpty  bool     // a text flag accepts ""; otherwise that is refused, because it usually comes from an unset variable
	List        bool     // the value is a list with commas, so giving the flag again adds to it
	// Names means that the flag also takes the operands that follow it before "--", because a shell expands an unquoted pattern into many.
	Names  bool
	Group  string // starts a group of flags with this heading in the help
	Rare   bool   // at a terminal, a long help shows the flag only with --verbose
	Hidden bool
}

// TakesValue reports whether the next word is the value of the flag.
func (f *Flag) TakesValue() bool {
	_, isSwitch := f.Value.(bool)
	return !isSwitch
}

// Parser converts the flag to a urfave/cli flag.
func (f *Flag) Parser() urfave.Flag {
	env := strings.Fields(f.Env)
	switch v := f.Value.(type) {
	case bool:
		return &urfave.BoolFlag{Name: f.Name, EnvVars: env, Value: v}
	case int:
		return &urfave.IntFlag{Name: f.Name, EnvVars: env, Value: v}
	case int64:
		return &urfave.Int64Flag{Name: f.Name, EnvVars: env, Value: v}
	case uint64:
		return &urfave.Uint64Flag{Name: f.Name, EnvVars: env, Value: v}
	case float64:
		return &urfave.Float64Flag{Name: f.Name, EnvVars: env, Value: v}
	case []string:
		return &urfave.StringSliceFlag{Name: f.Name, EnvVars: env, KeepSpace: true}
	case Size:
		return &urfave.GenericFlag{Name: f.Name, EnvVars: env, Value: &v}
	case time.Duration:
		return &urfave.GenericFlag{Name: f.Name, EnvVars: env, Value: (*durationValue)(&v)}
	}
	return &urfave.StringFlag{Name: f.Name, EnvVars: env}
}

// Size is a flag value for a number of bytes, such as 10GB, 512Mi or 5MB/s. Read it with Flags.Int64.
type Size int64

func (s *Size) String() string { return strconv.FormatInt(int64(*s), 10) }

func (s *Size) Set(text string) error {
	n, err := humanize.ParseBytes(strings.TrimSuffix(text, "/s"))
	if err != nil || n > task.MaxFileSize {
		return errors.New("write a size such as 500MB or 10GB")
	}
	*s = Size(n)
	return nil
}

// durationValue is a flag value for a duration that also accepts days, such as 7d.
type durationValue time.Duration

func (v *durationValue) String() string { return time.Duration(*v).String() }

func (v *durationValue) Set(text string) error {
	d, err := ParseDuration(text)
	*v = durationValue(d)
	return err
}

// FlagText returns the value of a flag as it stands on the command line, or "".
func (c *Call) FlagText(name string) (value string) {
	for _, word := range c.Words[:slices.Index(c.Words, "--")] {
		if text, found := strings.CutPrefix(word, "--"+name+"="); found {
			value = text
		}
	}
	return value
}

// ParseDuration parses a duration written as in job files (30s, 1h30m, 7d) or as in Go (1.5h).
func ParseDuration(text string) (time.Duration, error) {
	m, err := duration.Parse(text)
	if err == nil {
		return m.Duration(), nil
	}
	if d, other := time.ParseDuration(text); other == nil && d >= 0 {
		return d, nil
	}
	return 0, errors.New(duration.Advice)
}

// Check returns an error unless a text has the type of the flag.
func (f *Flag) Check(text string) error {
	if text == "" && f.Value == nil && !f.MayBeEmpty {
		return fmt.Errorf("--%s is empty (an unset shell variable?)", f.Name) // --job "" would otherwise mean all jobs
	}
	set := flag.NewFlagSet("", flag.ContinueOnError)
	err := f.Parser().Apply(set)
	if err == nil {
		err = set.Set(f.Name, text)
	}
	if err == nil {
		return nil
	}
	want := err.Error()
	if want == "parse error" {
		want = "use a whole number"
		switch f.Value.(type) {
		case bool:
			want = "use true or false, or omit the value"
		case float64:
			want = "use a number"
		}
	}
	return fmt.Errorf("%q is not a valid value for --%s: %s", text, f.Name, want)
}

// Sort moves the flags of a command line before the operands, because urfave/cli stops parsing flags at the first operand. If help is true,
// the user gave --help and err can be ignored.
func (cmd *Command) Sort(words []string) (sorted []string, help bool, err error) {
	flags := cmd.AllFlags()
	var operands []string
	mayLackDashes := cmd.Line && !slices.Contains(words, "--")
	followsV := false // -v was given after an operand
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		switch {
		case word == "--" && !cmd.Line:
			operands, words = append(operands, words...), nil
			continue
		case mayLackDashes && cmd.LineAfter > 0 && len(operands) > cmd.LineAfter: // as in "exec JOB df -h", which asks for no help
			operands = append(operands, word)
			continue
		case word == "--", cmd.Run == nil && !IsFlag(word): // do not check the flags of an unknown subcommand
			operands, words = append(append(operands, word), words...), nil
			continue
		case !IsFlag(word) && (!strings.HasPrefix(word, "-") || FindFlag(flags, word) == nil): // -0 may be a flag
			if followsV && mayLackDashes { // as in "run grep -v x f", where the flag is meant for grep
				err = cmp.Or(err, errors.New("no flag -v between operands. Write -- before a command, or write --verbose"))
			}
			operands = append(operands, word)
			continue
		}
		followsV = followsV || word == "-v" && len(operands) > 0
		f := FindFlag(flags, word)
		if f == nil {
			if letters := splitLetters(flags, word); letters != nil {
				words = append(letters, words...)
			} else {
				err = cmp.Or(err, cmd.noFlag(word))
			}
			continue
		}
		_, text, given := strings.Cut(word, "=")
		switch {
		case given:
		case !f.TakesValue():
			text = "true"
		case len(words) == 0:
			err = cmp.Or(err, fmt.Errorf("flag --%s needs a value", f.Name))
		default:
			text, words = words[0], words[1:]
		}
		text = f.decimal(text)
		help = help || f.Name == "help"
		err = cmp.Or(err, f.Check(text))
		sorted = append(sorted, "--"+f.Name+"="+text)
		takesOperands := f.Names && slices.Contains(words, "--")
		for takesOperands && !strings.HasPrefix(words[0], "-") {
			sorted, words = append(sorted, "--"+f.Name+"="+words[0]), words[1:]
		}
	}
	return append(append(sorted, "--"), operands...), help, err
}

// IsFlag reports whether a word is a flag and not an operand: "-" is standard input, -5 is a number.
func IsFlag(word string) bool {
	_, err := strconv.ParseFloat(word, 64)
	return len(word) > 1 && word[0] == '-' && err != nil
}

// FindFlag returns the flag that a word such as --name=value names, nil if there is none.
func FindFlag(flags []Flag, word string) *Flag {
	name, _, _ := strings.Cut(strings.TrimLeft(word, "-"), "=")
	i := slices.IndexFunc(flags, func(f Flag) bool { return name != "" && (name == f.Name || name == f.Short) })
	if i < 0 {
		return nil
	}
	return &flags[i]
}

// splitLetters splits joined flags, such as -fq into -f -q, and -kj4 into -k -j=4. It returns nil if a letter is not a flag.
func splitLetters(flags []Flag, word string) (out []string) {
	for i, r := range word[1:] {
		f := FindFlag(flags, string(r))
		if f == nil {
			return nil
		}
		if number := word[1+i+len(f.Short):]; f.TakesValue() && number != "" && strings.Trim(number, "0123456789") == "" {
			return append(out, "-"+f.Short+"="+number)
		}
		out = append(out, "-"+string(r))
	}
	return out
}

func (cmd *Command) noFlag(word string) error {
	name, _, _ := strings.Cut(word, "=")
	advice := cmd.Instead[strings.TrimLeft(name, "-")]
	hasValueAfterLetter := len(name) > 2 && strings.ContainsRune("0123456789{", rune(name[2])) // as in -N2 and -I{}
	if advice == "" && hasValueAfterLetter && cmd.Instead[name[1:2]] != "" {
		name = name[:2]
		advice = cmd.Instead[name[1:]]
	}
	if advice != "" {
		return fmt.Errorf("no flag %s. %s", name, advice)
	}
	near := Nearest(task.Map(cmd.AllFlags(), func(f Flag) string { return f.Name }), strings.TrimLeft(name, "-"))
	quoted := strconv.Quote(name) // escape control characters, which would move the cursor
	return fmt.Errorf("no flag %s.%s", quoted[1:len(quoted)-1], screen.Optional(" Did you mean --%s?", near))
}

// checkAllowed checks the parsed value of a flag against Choices, Min and Max.
func (f *Flag) checkAllowed(u *urfave.Context) error {
	_, isInt := f.Value.(int)
	n := u.Int(f.Name)
	tooLarge := f.Max > 0 && n > f.Max
	outOfRange := n < f.Min || tooLarge
	switch {
	case f.Choices != nil:
		return OneOf("--"+f.Name, u.String(f.Name), f.Choices)
	case isInt && u.IsSet(f.Name) && outOfRange:
		upper, help := screen.Optional(" and at most %d", f.Max), strings.ReplaceAll(f.Usage, "`", "")
		return fmt.Errorf("--%s must be at least %d%s, not %d (%s)", f.Name, f.Min, upper, n, help)
	}
	return nil
}

// Given returns a pointer to value if the named flag was given, and nil otherwise.
func Given[T any](c *Call, name string, value T) *T {
	if !c.Flags.IsSet(name) {
		return nil
	}
	return &value
}

// Query returns the named flags as query parameters. It omits flags whose value is empty.
func (c *Call) Query(names ...string) url.Values {
	q := url.Values{}
	for _, name := range names {
		if v := c.Flags.String(name); v != "" {
			q.Set(name, v)
		}
	}
	return q
}
