package local

import (
	"errors"
	"testing"

	"lanjobs/transport/identity"
)

func TestHasMovedIgnoresMadeUpAddresses(t *testing.T) {
	const factory, madeUp, other = "b8:27:eb:00:00:01", "02:42:ac:11:00:02", "02:42:ac:11:00:03"
	for name, c := range map[string]struct {
		was, is []string
		host    string
		want    bool
	}{
		"another Pi":            {[]string{factory}, []string{other}, "pi", true},
		"a further card":        {[]string{factory}, []string{other, factory}, "renamed", false},
		"a restarted container": {[]string{madeUp}, []string{other}, "pi", false},
		"a cloned VM":           {[]string{madeUp}, []string{other}, "renamed", true},
		"no card yet":           {[]string{factory}, nil, "pi", false},
	} {
		if got := (Origin{Home: Place{MACs: c.was, Host: "pi"}}).HasMoved(Place{MACs: c.is, Host: c.host}); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestConfirmMachineMakesACopyTheOriginal(t *testing.T) {
	dir := t.TempDir()
	self := identity.New("pi")
	mark := func(s *Store) error { return s.SetOrigin(Origin{Original: "10.0.0.2:7420"}) }
	if err := errors.Join(ReplaceNode(dir, self, Settings{}, mark), ConfirmMachine(dir)); err != nil {
		t.Fatal(err)
	}
	store, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	if origin, err := store.Origin(); err != nil || origin.IsCopy() {
		t.Errorf("%+v, %v", origin, err)
	}
}
