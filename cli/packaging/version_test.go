package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/mod/semver"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// sources is a git repository with the files that version.sh reads.
type sources struct {
	t   *testing.T
	dir string
}

func newSources(t *testing.T) sources {
	systemtest.NeedUnixPrograms(t, "git", "sh")
	s := sources{t, t.TempDir()}
	top, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	// In a source archive, version.sh has the values of that archive. The test needs the placeholders.
	if !strings.Contains(read(t, "version.sh"), "$Format:") {
		t.Skip("needs a git checkout")
	}
	s.run(`mkdir -p cli/packaging; cp "$1/cli/packaging/version.sh" cli/packaging; cp "$1/.gitattributes" .; echo 'const nextRelease = "0.3.0"' > main.go; git init -q; git add .`, top)
	return s
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (s sources) run(script string, args ...string) string {
	s.t.Helper()
	cmd := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...)
	cmd.Dir = s.dir
	out, err := output(cmd, "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_NOSYSTEM=1", "TZ=Asia/Tokyo")
	if err != nil {
		s.t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

// commit commits at a time, and returns the short hash.
func (s sources) commit(at string) string {
	return s.run(`GIT_COMMITTER_DATE=$1 git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m "$1"; git rev-parse HEAD`, at)[:8]
}

// wants checks what version.sh prints in a folder.
func (s sources) wants(folder, version, commit string) {
	s.t.Helper()
	if got, want := s.run(`sh "$1/cli/packaging/version.sh"`, folder), strings.TrimSpace(version+" "+commit); got != want {
		s.t.Errorf("in %s: %q, want %q", folder, got, want)
	}
}

func TestEveryCopyOfACommitHasItsVersion(t *testing.T) {
	tier.Slow(t)
	s := newSources(t)
	s.commit("2026-12-25T00:00:00Z")
	s.run("git tag v0.2.0")
	commit := s.commit("2026-12-26T03:16:31+02:00")
	// The copies are inside the repository, which must not count for them.
	const copies = `rm -rf shallow archive; git clone -q --depth 1 "file://$PWD" shallow; git archive --prefix=archive/ HEAD | tar xf -`
	s.run(copies + "; git tag nightly; mkdir plain; cp -R main.go cli plain")
	for _, folder := range []string{".", "shallow", "archive"} {
		s.wants(folder, "0.3.0-dev.20261226011631.0+"+commit, commit)
	}
	s.wants("plain", "0.3.0-dev", "")

	s.run("git tag v0.2.1; " + copies)
	for _, folder := range []string{".", "shallow", "archive"} {
		s.wants(folder, "0.2.1", commit)
	}
}

func TestLaterSourcesHaveLaterVersions(t *testing.T) {
	tier.Slow(t)
	s := newSources(t)
	version := func() string { return "v" + strings.Fields(s.run("sh cli/packaging/version.sh"))[0] }
	last := "v0.3.0-dev"
	for _, at := range []string{"2026-12-26T01:16:31Z", "2026-12-26T01:16:31Z", "2026-12-26T01:16:31Z", "2026-12-26T01:16:32Z", "2027-01-01T00:00:00Z"} {
		s.commit(at)
		now := version()
		if semver.Compare(now, last) <= 0 {
			t.Errorf("%s is not later than %s", now, last)
		}
		last = now
	}
	seen := map[string]bool{last: true}
	s.run("git tag v0.3.0")
	for range 2 {
		s.run("echo // changed >> main.go")
		now := version()
		if seen[now] || semver.Compare(now, last) != 0 {
			t.Errorf("changed sources of %s have the version %s", last, now)
		}
		seen[now] = true
	}
}

func TestCommitsAfterACandidateAreNewerThanIt(t *testing.T) {
	tier.Medium(t)
	s := newSources(t)
	s.commit("2026-12-25T00:00:00Z")
	s.run("git tag v0.3.0-beta.1")
	commit := s.commit("2026-12-25T00:00:01Z")
	s.wants(".", "0.3.0-dev.20261225000001.0+"+commit, commit) // not older than the commits before the tag
	s.run("git tag v0.3.0-rc.10")
	commit = s.commit("2026-12-26T01:16:31Z")
	s.run("git archive --prefix=archive/ HEAD | tar xf -")
	s.wants(".", "0.3.0-rc.10.dev.20261226011631.0+"+commit, commit)
	s.wants("archive", "0.3.0-rc.10.dev.20261226011631.0+"+commit, commit)
}

// Each of them has its own rules. For rpm, "+" is a separator like ".", and a number is newer than a word.
func TestSemverDpkgAndRpmAgreeOnTheOrder(t *testing.T) {
	tier.Medium(t)
	s := newSources(t)
	ordered := []string{"0.3.0-dev.20261226083921+805378e8", "0.3.0-dev.20261226083922.1+1e6bdfbb"} // as earlier releases wrote them
	for _, tag := range []string{"", "", "", "v0.3.0-rc.1", "", "", "v0.3.0-rc.2", "", "v0.3.0"} {
		if s.commit("2026-12-27T00:00:00Z"); tag != "" {
			s.run(`git tag "$1"`, tag)
		}
		version, _, _ := strings.Cut(s.run("sh cli/packaging/version.sh"), " ")
		if before, _, hashed := strings.Cut(version, "+"); hashed {
			version = before + "+99999999" // the worst commit for rpm
		}
		ordered = append(ordered, version)
	}
	for tool, older := range map[string]string{"dpkg": `dpkg --compare-versions "$1" lt "$2"`, "rpm": `[ "$(rpm --eval "%{lua: print(rpm.vercmp('$1', '$2'))}")" = -1 ]`} {
		_, missing := exec.LookPath(tool)
		if missing != nil {
			t.Run(tool, func(t *testing.T) { t.Skip(missing) })
		}
		for i, next := range ordered[1:] {
			last := ordered[i]
			if semver.Compare("v"+last, "v"+next) >= 0 {
				t.Errorf("semver: %s is not older than %s", last, next)
			}
			last, next = strings.Replace(last, "-", "~", 1), strings.Replace(next, "-", "~", 1) // as nfpm writes them
			if missing == nil && s.run("if "+older+"; then echo older; fi", last, next) != "older" {
				t.Errorf("%s: %s is not older than %s", tool, last, next)
			}
		}
	}
}

// A development build must be newer than every release, or lanjobs upgrade would refuse it.
func TestNextReleaseIsAfterAllReleases(t *testing.T) {
	next := regexp.MustCompile(`(?m)^const nextRelease = "(.*)"$`).FindStringSubmatch(read(t, "../../main.go"))
	released := regexp.MustCompile(`(?m)^## (\d+\.\d+\.\d+)`).FindAllStringSubmatch(read(t, "../../CHANGELOG.md"), -1)
	if next == nil || len(released) == 0 {
		t.Fatalf("main.go has the next release %q, and the changelog has %q", next, released)
	}
	for _, r := range released {
		if semver.Compare("v"+next[1], "v"+r[1]) <= 0 {
			t.Errorf("%s is released. Raise nextRelease in main.go, which is %s", r[1], next[1])
		}
	}
}
