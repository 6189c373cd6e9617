package installer

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
)

// member is an Installer with a made-up API and file store.
type member struct {
	*Installer
	t       *testing.T
	mu      sync.Mutex // protects the fields below while Run runs
	tokens  []apitype.TokenView
	stale   bool // the API answers from an old copy
	asked   int  // how often the tokens were listed
	upgrade apitype.UpgradeView
	files   map[task.Sum]string
	pins    map[task.Sum]int
}

func newMember(t *testing.T) *member {
	dir := t.TempDir()
	m := &member{t: t, tokens: []apitype.TokenView{{ID: "join"}, {ID: "login", Role: "viewer"}}, files: map[task.Sum]string{}, pins: map[task.Sum]int{}}
	m.Installer = Open(Config{DataDir: dir, Name: "mini", Version: "1.0.0", System: "darwin/arm64", Exe: filepath.Join(dir, "lanjobs"), Files: m,
		Addresses: func() []string { return []string{"192.168.1.5:7420"} }, API: transport.NewAPIClient(transport.HandlerConn{Handler: http.HandlerFunc(m.answer)}),
		Clock: sysclock.New(), Log: slog.New(slog.DiscardHandler)})
	m.runs("own program")
	return m
}

func (m *member) runs(program string) {
	if err := os.WriteFile(m.Exe, []byte(program), 0o700); err != nil {
		m.t.Fatal(err)
	}
}

func (m *member) answer(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var reply any = apitype.ClusterView{Nodes: []apitype.NodeView{{Name: "pi", OS: "linux", Arch: "arm", State: apitype.NodeReady}}}
	switch r.URL.Path {
	case "/v1/upgrade":
		reply = m.upgrade
	case "/v1/tokens":
		m.asked++
		reply = apitype.List[apitype.TokenView]{Items: m.tokens}
	}
	if m.stale {
		w.Header().Set(transport.HeaderStale, "3")
	}
	_ = json.NewEncoder(w).Encode(reply)
}

func (m *member) Read(_ context.Context, f task.File) (io.ReadSeekCloser, error) {
	text, has := m.files[f.Sum]
	if !has {
		return nil, task.ErrNotFound
	}
	return struct {
		io.ReadSeeker
		io.Closer
	}{strings.NewReader(text), io.NopCloser(nil)}, nil
}

func (m *member) Pin(sums ...task.Sum) func() {
	count := func(by int) {
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, sum := range sums {
			m.pins[sum] += by
		}
	}
	count(1)
	return func() { count(-1) }
}

func (m *member) store(system, text string) task.Program {
	m.files[filestore.SumOfText(text)] = text
	return task.Program{System: system, Size: int64(len(text)), Sum: filestore.SumOfText(text)}
}

// offer returns the path of the script for sh.
func (m *member) offer(uploaded ...task.Program) string {
	m.t.Helper()
	v, err := m.Offer(m.t.Context(), "join", uploaded)
	if err != nil {
		m.t.Fatal(err)
	}
	return transport.PathInstall + regexp.MustCompile(`[0-9a-f]{64}`).FindString(v.Sh)
}

func (m *member) serves(path string, status int, text string) {
	m.t.Helper()
	w := httptest.NewRecorder()
	m.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
	if w.Code != status || !strings.Contains(w.Body.String(), text) {
		m.t.Errorf("%s: want %d and %q, got %d %s", path, status, text, w.Code, w.Body)
	}
}

func TestNothingIsServedWithoutAValidToken(t *testing.T) {
	m := newMember(t)
	other := m.store("linux/amd64", "a file of a job")
	path := m.offer()
	m.serves(path, 200, "linux/arm) other=pi")
	m.serves(path+"/darwin/arm64", 200, "own program")
	m.serves(path+"/linux/amd64", 404, "")
	m.serves(path+"/"+string(other.Sum), 404, "")
	if path == m.offer() {
		t.Error("two offers have the same name, so it can be guessed")
	}

	m.asked = 0
	for _, name := range []string{"", "join", string(other.Sum), string(filestore.SumOfText("own program")) + "/darwin/arm64"} {
		m.serves(transport.PathInstall+name, 403, "")
	}
	if m.asked > 0 {
		t.Error("a stranger can make the member ask the leader")
	}

	m.stale = true
	m.serves(path, 503, "no leader")
	m.stale, m.tokens = false, m.tokens[1:]
	m.serves(path+"/darwin/arm64", 403, "revoked")
	m.serves(path, 403, "revoked")
	for _, id := range []string{"join", "login"} {
		if _, err := m.Offer(t.Context(), id, nil); !errors.Is(err, task.ErrNotFound) {
			t.Errorf("an offer for the token %s: %v", id, err)
		}
	}
}

func TestOfferOutlastsARestartButNotAnotherProgram(t *testing.T) {
	m := newMember(t)
	uploaded := m.store("linux/amd64", "for a PC")
	path := m.offer(uploaded)
	clear(m.pins)
	m.Installer = Open(m.Config)
	if m.pins[uploaded.Sum] != 1 {
		t.Error("the file store may delete the program")
	}
	m.serves(path+"/darwin/arm64", 200, "own program")
	m.runs("new program")
	m.serves(path+"/darwin/arm64", 404, "upgraded")
	m.serves(path+"/linux/amd64", 200, "for a PC")
}

func TestProgramsOfEndedTokensAreReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t)
		uploaded := m.store("linux/amd64", "for a PC")
		m.offer(uploaded)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go m.Run(ctx)
		for _, want := range []int{1, 0} {
			synctest.Sleep(61 * time.Minute)
			m.mu.Lock()
			if m.pins[uploaded.Sum] != want {
				t.Errorf("with the tokens %v, the program has %d pins", m.tokens, m.pins[uploaded.Sum])
			}
			m.tokens = nil
			m.mu.Unlock()
		}
	})
}

func TestWhichProgramASystemGets(t *testing.T) {
	m := newMember(t)
	lost := task.Program{System: "linux/386", Size: 1, Sum: filestore.SumOfText("x")}
	m.upgrade = apitype.UpgradeView{Version: "1.0.0", Programs: []task.Program{m.store("linux/amd64", "upgrade, PC"), m.store("linux/arm", "upgrade, Pi"), lost}}
	path := m.offer(m.store("darwin/arm64", "uploaded, Mac"), m.store("linux/amd64", "uploaded, PC"))
	m.serves(path+"/darwin/arm64", 200, "own program")
	m.serves(path+"/linux/amd64", 200, "uploaded, PC")
	m.serves(path+"/linux/arm", 200, "upgrade, Pi")
	m.serves(path, 200, "only for darwin/arm64 linux/amd64 linux/arm.")

	m.upgrade.Version = "2.0.0" // this member has not got it, so it may not work
	m.serves(m.offer()+"/linux/arm", 404, "")
	for _, p := range []task.Program{lost, m.store("linux/$(reboot)", "text")} {
		if _, err := m.Offer(t.Context(), "join", []task.Program{p}); err == nil {
			t.Errorf("%s is accepted", p.System)
		}
	}
}

// A terminal of macOS takes 1024 bytes in a line. Windows PowerShell 5.1 decodes text in the system's code page.
func TestLinesCanBePastedEverywhere(t *testing.T) {
	addresses := slices.Repeat([]string{"[2001:db8:aaaa:bbbb:cccc:dddd:eeee:ffff]:7420"}, 4)
	sh, powerShell := shLine(addresses, filestore.SumOfText("")), powerShellLine(addresses, filestore.SumOfText(""))
	if max(len(sh), len(powerShell)) > 800 {
		t.Errorf("the lines have %d and %d characters before the token", len(sh), len(powerShell))
	}
	if strings.ContainsAny(sh, "\\!\n") || strings.Count(sh, "'") != 2 {
		t.Errorf("fish or csh would change this line: %s", sh)
	}
	if strings.Contains(powerShell, `"`) {
		t.Errorf("the line does not fit between the quotes of powershell -c: %s", powerShell)
	}
	if text := (scriptFacts{}).render("install.ps1"); strings.ContainsFunc(text+powerShell, func(r rune) bool { return r > '~' }) {
		t.Error("the text for PowerShell is not ASCII")
	}
}
