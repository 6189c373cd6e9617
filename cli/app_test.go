package cli

import (
	"cmp"
	"context"
	"io"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	urfave "github.com/urfave/cli/v2"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/machine/local"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// console runs the command lines that need no node, such as those of the help. The other commands are tested in cli/tests/commands.
type console struct {
	t        *testing.T
	w        *command.World
	out, err *strings.Builder
	env      map[string]string
}

func newConsole(t *testing.T) *console {
	con := &console{t: t, out: &strings.Builder{}, err: &strings.Builder{}, env: map[string]string{"LANG": "en_US.UTF-8"}}
	getenv := func(name string) string { return con.env[name] }
	dir := t.TempDir()
	con.w = &command.World{
		Clock:  sysclock.New(),
		Screen: screen.Screen{Stdout: con.out, Stderr: con.err, Size: func() (int, int) { return 0, 0 }, Getenv: getenv, GOOS: "linux"},
		Input:  command.Input{Dir: dir},
		Machine: client.Machine{
			GOOS:      "linux",
			Getenv:    getenv,
			Root:      func() bool { return false },
			ConfigDir: func() (string, error) { return dir, nil },
			DataDir:   func() string { return dir },
			Nodes:     func() []local.Node { return nil },
			Socket:    transport.SocketTransport,
		},
	}
	return con
}

// expect runs a command line and compares its exit code.
func (con *console) expect(code int, args ...string) {
	con.t.Helper()
	con.out.Reset()
	con.err.Reset()
	got := Execute(con.t.Context(), con.w, append([]string{"lanjobs"}, args...))
	printed := con.out.String() + con.err.String()
	if got != code {
		con.t.Fatalf("lanjobs %q: exit %d, want %d\n%s", args, got, code, printed)
	}
	if printed != paste.Plain(printed) {
		con.t.Errorf("lanjobs %q prints the marks of a command: %+q", args, printed)
	}
}

func (con *console) wants(what, have, part string) {
	con.t.Helper()
	if !systemtest.Contains(have, part) {
		con.t.Errorf("%s has no %q:\n%s", what, part, have)
	}
}

// leaves returns every command of the tree by its path.
func leaves(cmd *command.Command, path string) map[string]*command.Command {
	out := map[string]*command.Command{}
	for _, sub := range cmd.Commands {
		name := strings.TrimSpace(path + " " + sub.Name)
		if sub.Run != nil {
			out[name] = sub
		}
		maps.Copy(out, leaves(sub, name))
	}
	return out
}

// sample returns a text that a flag takes, and its value.
func sample(f command.Flag) (text string, value any) {
	switch f.Value.(type) {
	case bool:
		return "", true
	case int:
		return "7", 7
	case command.Size:
		return "7MB/s", "7000000"
	case int64:
		return "7", int64(7)
	case uint64:
		return "7", uint64(7)
	case float64:
		return "7", 7.0
	case time.Duration:
		return "7s", 7 * time.Second
	case []string:
		return "a=1,2", []string{"a=1,2"}
	}
	if f.Choices != nil {
		return f.Choices[1], f.Choices[1]
	}
	text = cmp.Or(map[string]string{"selector": "a=b", "require": "a=b"}[f.Name], "some text")
	return text, text
}

// valueOf returns the value of a flag that a command gets.
func valueOf(v *urfave.Context, f command.Flag) any {
	switch f.Value.(type) {
	case bool:
		return v.Bool(f.Name)
	case int:
		return v.Int(f.Name)
	case int64:
		return v.Int64(f.Name)
	case uint64:
		return v.Uint64(f.Name)
	case float64:
		return v.Float64(f.Name)
	case time.Duration:
		return v.Duration(f.Name)
	case []string:
		return v.StringSlice(f.Name)
	}
	return v.String(f.Name)
}

// Every flag of every command may stand at any place between the operands, in any of its forms.
func TestFlagAtEachPlace(t *testing.T) {
	tier.Slow(t)
	tried := 0
	for path, cmd := range leaves(Tree(), "") {
		n := max(cmd.Min, 3)
		if cmd.Max >= 0 {
			n = max(cmd.Min, min(n, cmd.Max))
		}
		operands := []string{"o1", "-", "o3"}[:min(n, 3)]
		var after []string
		if cmd.Line {
			after = []string{"--", "prog", "--wait", "-o"}
		}
		for _, f := range cmd.AllFlags() {
			if f.Name == "help" {
				continue
			}
			text, want := sample(f)
			for _, name := range []string{f.Name, f.Short} {
				if name == "" {
					continue
				}
				forms := [][]string{{"--" + name}, {"-" + name}}
				if text != "" {
					forms = [][]string{{"--" + name, text}, {"--" + name + "=" + text}, {"-" + name, text}}
				}
				for _, form := range forms {
					for place := range len(operands) + 1 {
						if f.Names && place < len(operands) && !strings.HasPrefix(operands[place], "-") {
							continue // the flag takes that operand too: TestRunTakesTheNamesThatAShellMakesOfAPattern
						}
						tried++
						checkPlace(t, path, slices.Concat(operands[:place], form, operands[place:], after), f, operands, after, want)
					}
				}
			}
		}
	}
	if tried < 1000 {
		t.Fatalf("only %d command lines were made: the tree is not what it was", tried)
	}
}

// parsed reads a command line and returns the command without running it, nil if help was shown.
func parsed(t *testing.T, words ...string) (*command.Call, error) {
	var got *command.Call
	w := &command.World{Screen: screen.Screen{Stdout: io.Discard, Getenv: os.Getenv}}
	err := dispatch(t.Context(), w, words, func(_ context.Context, c *command.Call) error { got = c; return nil })
	return got, err
}

func checkPlace(t *testing.T, path string, words []string, f command.Flag, operands, after []string, want any) {
	t.Helper()
	got, err := parsed(t, append(strings.Fields(path), words...)...)
	switch {
	case err != nil || got == nil:
		t.Errorf("%s %q: did not run: %v", path, words, err)
	case !reflect.DeepEqual(valueOf(got.Flags, f), want):
		t.Errorf("%s %q: %s is %v, want %v", path, words, f.Name, valueOf(got.Flags, f), want)
	case !slices.Equal(got.Args, operands):
		t.Errorf("%s %q: operands %q, want %q", path, words, got.Args, operands)
	case len(after) > 0 && !slices.Equal(got.After, after[1:]):
		t.Errorf("%s %q: after -- %q, want %q", path, words, got.After, after[1:])
	}
}

// Common flags may also stand before the name of the command, at each level.
func TestFlagBeforeCommand(t *testing.T) {
	for _, line := range []string{"-o json node ls", "node -o json ls", "node ls -o json", "--output=json node ls"} {
		if c, err := parsed(t, strings.Fields(line)...); err != nil || c == nil || c.Screen.Format != "json" {
			t.Errorf("%q: %v", line, err)
		}
	}
}

func TestOperandsAndFlags(t *testing.T) {
	for _, c := range []struct{ line, args, after string }{
		{"submit a.yaml --wait b.yaml", "a.yaml b.yaml", ""},
		{"run -- prog --wait", "", "prog --wait"},
		{"run --each *.mov -- ffmpeg -i {}", "", "ffmpeg -i {}"},
		{"submit -- --wait", "--wait", ""},
		{"task output delta -5", "delta -5", ""},
		{"task output delta -.5e3", "delta -.5e3", ""},
		{"logs j --tail 5 -f", "j", ""},
		{"logs -fq j", "j", ""},
		{"cancel --reason --help j1", "j1", ""}, // a value may look like a flag
		{"submit a.yaml --help", "", ""},
		{"submit --wiat -h", "", ""},
		{"--help node drain", "", ""},
		{"node --help", "", ""},
		{"--data-dir /x -q", "", ""},
	} {
		got, err := parsed(t, strings.Fields(c.line)...)
		switch {
		case err != nil:
			t.Errorf("%q: %v", c.line, err)
		case got == nil && c.args+c.after != "":
			t.Errorf("%q shows help", c.line)
		case got != nil && (strings.Join(got.Args, " ") != c.args || strings.Join(got.After, " ") != c.after || c.args+c.after == ""):
			t.Errorf("%q: operands %q, after -- %q", c.line, got.Args, got.After)
		}
	}
}

// TestCommandDefinitionsAreComplete: commands have a text and a function, and no name exists twice.
func TestCommandDefinitionsAreComplete(t *testing.T) {
	for path, cmd := range leaves(Tree(), "") {
		if cmd.Short == "" || cmd.Run == nil {
			t.Errorf("%s: no text or no function", path)
		}
		seen := map[string]bool{}
		for _, f := range cmd.AllFlags() {
			for _, n := range []string{f.Name, f.Short} {
				if n != "" && seen[n] {
					t.Errorf("%s: flag %s twice", path, n)
				}
				seen[n] = true
			}
		}
		if cmd.Takes&command.TakesWait != 0 && !seen["timeout"] {
			t.Errorf("%s waits without --timeout", path)
		}
	}
	for _, s := range sections {
		for _, name := range s.names {
			if Tree().Find(name) == nil {
				t.Errorf("help lists %s, which is not there", name)
			}
		}
	}
}
