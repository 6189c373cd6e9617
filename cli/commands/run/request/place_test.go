package request

import (
	"slices"
	"strings"
	"testing"
)

func TestANewSyncMustSayWhatItsCommandReads(t *testing.T) {
	for flags, isRefused := range map[string]bool{
		"": true, "--require ssd": true, "--schedule 1h": true, "--here=false": true,
		"--files a": false, "--results a": false, "--anywhere": false, "--workdir .": false, "--here": false, "--on nas": false, "--here --files a": false,
	} {
		args := strings.Fields("--sync --lines list " + flags + " -- fit")
		if _, err := Parse(args, Environment{Dir: t.TempDir()}); (err != nil) != isRefused {
			t.Errorf("%q: got the error %v, want one: %t", flags, err, isRefused)
		}
		if _, err := Parse(args, Environment{Dir: t.TempDir(), IsStored: true}); err != nil {
			t.Errorf("%q is refused in a stored schedule: %v", flags, err)
		}
	}
}

func TestSyncHereComparesItsFilesAndSendsNone(t *testing.T) {
	dir := t.TempDir()
	r, err := Parse(strings.Fields("--sync --here --files lib -- fit"), Environment{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	if r.SendsFiles() || r.Folder() != dir || !slices.Equal(r.Files.Compared, []string{"lib"}) {
		t.Errorf("got %+v in %q, want lib to be compared in the current folder", r.Files, r.Folder())
	}
}

func TestContradictingPlacesAreRefused(t *testing.T) {
	for _, flags := range []string{"--anywhere --here", "--anywhere --workdir .", "--anywhere --set workdir=/tmp", "--here --files a"} {
		if _, err := Parse(strings.Fields(flags+" -- fit"), Environment{Dir: t.TempDir()}); err == nil {
			t.Errorf("%s is accepted, want an error", flags)
		}
	}
}

func TestAScheduleWithAnywhereLeavesThisMachine(t *testing.T) {
	r, err := Parse(strings.Fields("--schedule 1h --anywhere -- fit"), Environment{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	each, err := r.EachRun("mini")
	if err != nil || each.Place.On != "" || each.Folder() != "" {
		t.Errorf("got %+v and %v, want a private folder on any machine", each, err)
	}
}

func TestSyncOfFilesIsRefusedHere(t *testing.T) {
	_, err := Parse(strings.Fields("--sync --here --files lib --each *.txt -- fit"), Environment{Dir: t.TempDir()})
	if err == nil || !strings.Contains(err.Error(), "--sync with --each") {
		t.Errorf("got %v, want a refusal of --sync with --each", err)
	}
}
