package service

import (
	"context"
	"embed"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"text/template"
	"unicode"
)

//go:embed *.tmpl
var files embed.FS

var templates = template.Must(template.New("").Funcs(template.FuncMap{"quote": quoteUnit, "xml": escapeXML}).ParseFS(files, "*.tmpl"))

// unit is the data for the template of a service file.
type unit struct {
	Spec
	ForUser  bool // of one user, not of the machine
	Subgroup bool // systemd knows DelegateSubgroup
}

// Name returns the name of the service.
func (unit) Name() string { return Name }

// Mark returns the text that marks a unit as written by lanjobs.
func (unit) Mark() string { return Mark }

// ExitLeft is the exit code after which a node is not started again.
func (unit) ExitLeft() int { return ExitLeft }

// Command is what the service runs.
func (u unit) Command() []string { return append([]string{u.Exe}, u.Args...) }

// Note returns a comment for the unit file, from which State later reads the settings.
func (u unit) Note() string {
	b, _ := json.Marshal(note{u.User, u.DataDir, u.Exe})
	return notePrefix + strings.ReplaceAll(string(b), "--", `-\u002d`) // XML allows no "--" in comments
}

func (u unit) text(name string) string {
	var b strings.Builder
	if err := templates.ExecuteTemplate(&b, name, u); err != nil {
		panic(err) // the templates are part of the program, and tests fill them
	}
	return b.String()
}

const notePrefix = "installed: "

type note struct{ User, DataDir, Program string }

// read takes from a unit's file what Note wrote into it. Units that this package did not write have no note.
func (st *State) read(text string) {
	st.Installed, st.Ours = true, strings.Contains(text, Mark)
	if _, after, ok := strings.Cut(text, notePrefix); ok {
		var n note
		if json.NewDecoder(strings.NewReader(after)).Decode(&n) == nil {
			st.User, st.DataDir, st.Exe = n.User, n.DataDir, n.Program
		}
	}
}

// replaceUnit writes a unit and has its manager take it. If the manager refuses, the file is again as it was.
func replaceUnit(h Host, place, text string, take func() error) error {
	before, none := h.ReadFile(place)
	if err := h.WriteFile(place, []byte(text)); err != nil {
		return err
	}
	err := take()
	switch {
	case err == nil:
		return nil
	case none != nil:
		return errors.Join(err, h.Remove(place))
	}
	return errors.Join(err, h.WriteFile(place, before))
}

// quoteUnit quotes a word or path for a systemd unit. Root writes the unit, but some words come from a user's node, so they must not be
// able to inject a new line.
func quoteUnit(word string) string {
	word = strings.ReplaceAll(word, "%", "%%")
	if !strings.ContainsAny(word, " \"'\\$;") && !strings.ContainsFunc(word, unicode.IsControl) && word != "" {
		return word
	}
	var b strings.Builder
	for _, c := range []byte(strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `$$`).Replace(word)) {
		if c < ' ' || c == 0x7f {
			fmt.Fprintf(&b, `\x%02x`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return `"` + b.String() + `"`
}

func escapeXML(s string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(s)) // writing to a Builder cannot fail
	return b.String()
}

// System implements Host for the real machine.
type System struct{}

var _ Host = System{}

func (System) Run(ctx context.Context, name string, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, name, args...).CombinedOutput()
	text := strings.TrimSpace(string(out))
	if err != nil {
		line := text[strings.LastIndexByte(text, '\n')+1:]
		if line == "" {
			line = err.Error()
		}
		err = fmt.Errorf("%s %s: %s", name, strings.Join(args, " "), line)
	}
	return text, err
}

func (System) ReadFile(name string) ([]byte, error) { return os.ReadFile(name) }

func (System) WriteFile(name string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, text, 0o644)
}

func (System) Remove(name string) error { return os.Remove(name) }

func (System) Exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

func (System) Getenv(name string) string { return os.Getenv(name) }

func (System) UID() int { return os.Getuid() }

func (System) Home() string {
	dir, _ := os.UserHomeDir()
	return dir
}
