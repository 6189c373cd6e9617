package local

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/power"
)

// A given rule replaces the saved one, an omitted rule stays, and an empty value removes the rule.
func TestRulesAreKept(t *testing.T) {
	store, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	anna, nobody := "anna", ""
	r := Rules{}
	for i, c := range []struct {
		told Rules
		want string
	}{
		{Rules{}, "[] \"\" []"},
		{Rules{Refuses: []string{"heavy"}, RunAs: &anna, AllowUsers: []string{"ben"}}, `["heavy"] "anna" ["ben"]`},
		{Rules{}, `["heavy"] "anna" ["ben"]`},
		{Rules{Refuses: []string{"night", "day"}}, `["night" "day"] "anna" ["ben"]`},
		{Rules{RunAs: &nobody}, `["night" "day"] "" ["ben"]`},
		{Rules{Refuses: []string{}, AllowUsers: []string{}}, `[] "" []`},
		{Rules{}, `[] "" []`},
	} {
		r = c.told.Over(r)
		if err := store.SetSettings(Settings{Listen: "x", Rules: r}); err != nil {
			t.Fatal(err)
		}
		s, err := store.Settings()
		if err != nil {
			t.Fatal(err)
		}
		r = s.Rules
		if got := fmt.Sprintf("%q %q %q", r.Refuses, r.User(), r.AllowUsers); got != c.want {
			t.Errorf("step %d: %s, want %s", i, got, c.want)
		}
	}
}

func TestAnAddressThatOverridesTheSavedOneIsAStartFlag(t *testing.T) {
	store, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	if err := store.SetSettings(Settings{Listen: "127.0.0.1:1"}); err != nil {
		t.Fatal(err)
	}
	cfg := DefaultConfig()
	for listen, want := range map[string]string{cfg.Listen: "[]", "127.0.0.1:1": "[]", "127.0.0.1:2": "[--listen 127.0.0.1:2]"} {
		cfg.Listen = listen
		if settings, err := store.Start(cfg); err != nil || fmt.Sprint(settings.Flags) != want {
			t.Errorf("%s: %q, %v", listen, settings.Flags, err)
		}
	}
}

// A machine that is restarted without --label keeps its labels, because jobs depend on them.
func TestLabelsAreKept(t *testing.T) {
	gpu, disk := []task.KV{{Name: "gpu", Value: "true"}}, []task.KV{{Name: "disk", Value: "big"}}
	cfg := DefaultConfig()
	cfg.DataDir, cfg.Listen = t.TempDir(), "127.0.0.1:0"
	for i, c := range []struct{ told, want []task.KV }{{gpu, gpu}, {nil, gpu}, {disk, disk}, {nil, disk}, {[]task.KV{}, nil}, {nil, nil}} {
		store, err := Open(cfg.DataDir)
		if err != nil {
			t.Fatal(err)
		}
		cfg.Labels = c.told
		settings, err := store.Start(cfg)
		if err = errors.Join(err, store.Close()); err != nil {
			t.Fatal(err)
		}
		if got := settings.Rules.Labels; fmt.Sprint(got) != fmt.Sprint(c.want) {
			t.Errorf("start %d: %v, want %v", i, got, c.want)
		}
	}
}

// The last --inhibit setting applies to every later start without that flag.
func TestInhibitIsRemembered(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct{ told, want power.InhibitPolicy }{
		{"", power.InhibitMains}, {power.InhibitAlways, power.InhibitAlways}, {"", power.InhibitAlways}, {power.InhibitNever, power.InhibitNever}, {"", power.InhibitNever},
	} {
		store, err := Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		s, err := store.Start(Config{DataDir: dir, Rules: Rules{Inhibit: c.told}})
		if err := errors.Join(err, store.Close()); err != nil {
			t.Fatal(err)
		}
		if got := s.Rules.KeepAwake(); got != c.want {
			t.Errorf("told %q: %q, want %q", c.told, got, c.want)
		}
	}
}

func TestWakeIsRememberedUntilItIsTakenBack(t *testing.T) {
	var saved Rules
	for _, c := range []struct{ told, want power.WakePolicy }{{"", ""}, {"auto", "auto"}, {"", "auto"}, {"never", "never"}, {"", "never"}} {
		if saved = (Rules{Wake: c.told}).Over(saved); saved.Wake != c.want {
			t.Errorf("told %q: %q, want %q", c.told, saved.Wake, c.want)
		}
	}
}

func TestRulesAreChecked(t *testing.T) {
	anna, blank := "anna", "an na"
	for want, r := range map[bool]Rules{true: {Refuses: []string{"heavy"}, RunAs: &anna, AllowUsers: []string{}}, false: {RunAs: &blank}} {
		cfg := DefaultConfig()
		cfg.Rules = r
		if err := cfg.Validate(); (err == nil) != want {
			t.Errorf("%+v: %v", r, err)
		}
	}
	if err := (Rules{Refuses: make([]string, maxRules+1)}).validate(); err == nil {
		t.Error("too many are taken")
	}
}

// The owner's rules still apply after the machine joins another cluster.
func TestRulesSurviveJoiningAnotherCluster(t *testing.T) {
	dir := t.TempDir()
	if r, err := StoredRules(dir); err != nil || r.isSet() {
		t.Errorf("of an empty folder: %+v, %v", r, err)
	}
	store, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(store.SetSettings(Settings{Rules: Rules{RunAs: new("anna")}}), store.Close()); err != nil {
		t.Fatal(err)
	}
	if r, err := StoredRules(dir); err != nil || r.User() != "anna" {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestRulesAppearInNodeInfo(t *testing.T) {
	anna := "anna"
	i := task.NodeInfo{Labels: []task.KV{{Name: "gpu", Value: "true"}}}
	Rules{Refuses: []string{"night", "day"}, RunAs: &anna, AllowUsers: []string{"ben", "anna"}, Inhibit: "never"}.Describe(&i)
	if got := fmt.Sprintf("%v %v %s %s", i.Refuses, i.Labels, i.RunAs, i.Inhibit); got != "[day night] [{gpu true} {user.anna true} {user.ben true}] anna never" {
		t.Error(got)
	}
}

// Other users may pass through the data folder to the runner's folder, but cannot open anything else.
func TestOtherUsersReachOnlyTheRunnerFolder(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no modes")
	}
	dir := t.TempDir()
	for _, name := range []string{"raft", "runner", "audit"} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.Mkdir(path, 0o755), os.Chmod(path, 0o755)); err != nil { // whatever the umask
			t.Fatal(err)
		}
	}
	outside := filepath.Join(t.TempDir(), "outside")
	for _, path := range []string{filepath.Join(dir, "node.key"), outside} {
		if err := errors.Join(os.WriteFile(path, nil, 0o644), os.Chmod(path, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(outside, filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	if err := allowTraversal(dir); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]os.FileMode{"": 0o711, "raft": 0o700, "audit": 0o700, "runner": 0o755, "node.key": 0o600, "link": 0o644} {
		if info, err := os.Stat(filepath.Join(dir, path)); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v; want %v", path, info.Mode(), err, want)
		}
	}
}

// The owner's rules survive when leaving sets the data aside. A damaged store does not prevent leaving.
func TestRulesSurviveSetAside(t *testing.T) {
	dir := t.TempDir()
	store, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(store.SetSettings(Settings{Listen: "x", Worker: true, Rules: Rules{RunAs: new("anna")}}), store.Close()); err != nil {
		t.Fatal(err)
	}
	for i := range 2 {
		if err := SetAside(dir); err != nil {
			t.Fatal(err)
		}
		if r, err := StoredRules(dir); err != nil || r.User() != "anna" {
			t.Errorf("aside %d: %+v, %v", i, r, err)
		}
	}
	if store, err = Open(dir); err != nil {
		t.Fatal(err)
	}
	s, err := store.Settings()
	if err = errors.Join(err, store.Close()); err != nil || s.Listen != "" || s.Worker {
		t.Errorf("more than the rules is kept: %+v, %v", s, err)
	}
	path := filepath.Join(dir, StoreFile)
	if err := os.WriteFile(path, make([]byte, 64<<10), 0o600); err != nil {
		t.Fatal(err)
	}
	if r, err := StoredRules(dir); err != nil || r.isSet() {
		t.Errorf("of a damaged store: %+v, %v", r, err)
	}
	if err := SetAside(dir); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the damaged store is still there: %v", err)
	}
}
