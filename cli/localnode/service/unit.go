package service

import (
	"cmp"
	"context"
	"embed"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"text/template"
	"unicode"

	"lanjobs/task/text/paste"
)

//go:embed *.tmpl
var files embed.FS

var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{"quote": quoteUnit, "xml": escapeXML}).ParseFS(files, "*.tmpl"))
})

// render fills the template of a service file.
func render(name string, spec Spec, forUser bool, can systemdCan) string {
	settings, _ := json.Marshal(note{spec.User, spec.DataDir, spec.Exe, spec.Wakes})
	comment := notePrefix + strings.ReplaceAll(string(settings), "--", `-\u002d`) // XML allows no "--" in comments
	data := struct {
		Spec
		Can              systemdCan
		ForUser          bool
		Name, Mark, Note string
		ExitLeft         int
		Command          []string
	}{spec, can, forUser, Name, Mark, comment, ExitLeft, append([]string{spec.Exe}, spec.Args...)}
	var b strings.Builder
	if err := templates().ExecuteTemplate(&b, name, data); err != nil {
		panic(err) // the templates are embedded and tested, so this is a programming error
	}
	return b.String()
}

const notePrefix = "installed: "

type note struct {
	User, DataDir, Program string
	Wakes                  bool `json:",omitempty"`
}

// read fills st from the text of a unit file. lanjobs stores the settings in a comment of each unit file that it writes.
func (st *State) read(text string) {
	st.Installed, st.Ours = true, strings.Contains(text, Mark)
	if _, after, ok := strings.Cut(text, notePrefix); ok {
		var n note
		if json.NewDecoder(strings.NewReader(after)).Decode(&n) == nil {
			st.User = n.User
			st.DataDir = n.DataDir
			st.Exe = n.Program
			st.Wakes = n.Wakes
		}
	}
}

// replaceUnit writes a unit file and calls take to load it. If that fails, it restores the previous file.
func replaceUnit(h Host, place, text string, take func() error) error {
	before, none := h.ReadFile(place)
	if err := h.WriteFile(place, []byte(text), 0o644); err != nil {
		return err
	}
	err := take()
	switch {
	case err == nil:
		return nil
	case none != nil:
		return errors.Join(err, h.Remove(place))
	}
	return errors.Join(err, h.WriteFile(place, before, 0o644))
}

// isForeign reports whether a file exists that lanjobs has not written.
func isForeign(h Host, name string) bool {
	text, _ := h.ReadFile(name) // a file that cannot be read is foreign
	return h.Exists(name) && !strings.Contains(string(text), Mark)
}

// removeOwn removes a file if lanjobs has written it.
func removeOwn(h Host, name string) error {
	if !h.Exists(name) || isForeign(h, name) {
		return nil
	}
	return h.Remove(name)
}

// startEarlier starts the service that a failed install has stopped, even if ctx has ended. It returns the cause of the failure, and says
// whether the node is running.
func startEarlier(ctx context.Context, spec Spec, cause error, start func(context.Context) error) error {
	if spec.Undo != nil {
		spec.Undo()
	}
	if err := start(context.WithoutCancel(ctx)); err != nil {
		return fmt.Errorf("%w. The earlier service did not start either (%v), so the node is off. Try: %s",
			cause, err, paste.Command("lanjobs service start"))
	}
	return fmt.Errorf("%w. The earlier service was started again", cause)
}

// ExitError is the error of a program that has failed.
type ExitError struct {
	Code int // -1 if the program did not start, or was killed
	Text string
}

func (e *ExitError) Error() string { return e.Text }

func exitedWith(err error, codes ...int) bool {
	e, ok := errors.AsType[*ExitError](err)
	return ok && slices.Contains(codes, e.Code)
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

func (System) Run(ctx context.Context, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	out, err := cmd.CombinedOutput()
	text := strings.TrimSpace(string(out))
	if err != nil {
		lines := strings.Split(text, "\n") // launchctl gives the cause in one line and advice in the next
		said := strings.Join(lines[max(len(lines)-2, 0):], "; ")
		err = &ExitError{cmd.ProcessState.ExitCode(), fmt.Sprintf("%s %s: %s", name, strings.Join(args, " "), cmp.Or(strings.TrimSuffix(said, "."), err.Error()))}
	}
	return text, err
}

func (System) ReadFile(name string) ([]byte, error) { return os.ReadFile(name) }

func (System) WriteFile(name string, text []byte, mode fs.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(name, text, mode); err != nil {
		return err
	}
	return os.Chmod(name, mode) // override the umask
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
