//go:build e2e && linux

package e2e

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// terminal runs lines as a person types them, in the folder of a test.
type terminal struct {
	*harness.Lab
	wrap []string // a command that runs the shell
	env  []string
}

func (s *terminal) typed(line string) string {
	s.T.Helper()
	words := slices.Concat(s.wrap, []string{"sh", "-ec", `cd "$1"; ` + line, "sh", s.Dir})
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = slices.Concat(os.Environ(), []string{"MAKEFLAGS=", "NO_COLOR=1"}, s.env)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.T.Fatalf("%s: %v\n%s", line, err, out)
	}
	return strings.TrimSpace(string(out))
}

// clone clones the commit that is checked out from a git URL into the folder src, and returns its short hash.
func (s *terminal) clone() (commit string) {
	s.T.Helper()
	systemtest.NeedPrograms(s.T, "git", "make")
	checkout, err := filepath.Abs(repo.Root)
	if err != nil {
		s.T.Fatal(err)
	}
	s.env = append(s.env, "CHECKOUT="+checkout)
	s.typed(`git clone -q --depth 1 "file://$CHECKOUT" src`)
	return s.typed(`git -C "$CHECKOUT" rev-parse HEAD`)[:8]
}

// usesLanjobs checks the version of the lanjobs in PATH, and lets it compress two files. The tasks call lanjobs too.
func (s *terminal) usesLanjobs(commit string) {
	s.T.Helper()
	if version := s.typed("lanjobs version"); !strings.Contains(version, commit) {
		s.T.Errorf("%q lacks the commit %s", version, commit)
	}
	files := map[string][]byte{"a": s.RandomFile("in/a.raw", 100_000), "b c": s.RandomFile("in/b c.raw", 10)}
	s.typed(`lanjobs run --each 'in/*.raw' --results '{/.}.gz' -- sh -c 'gzip < "$1" > "$2"; lanjobs task progress 1/1' sh {} {/.}.gz`)
	for name, content := range files {
		r, err := gzip.NewReader(strings.NewReader(repo.ReadText(s.T, s.Dir, name+".gz")))
		if err != nil {
			s.T.Fatal(err)
		}
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, content) {
			s.T.Errorf("%s.gz does not hold its file: %v", name, err)
		}
	}
}

func TestProcInstallFromGit(t *testing.T) {
	tier.Long(t) // it builds the program again
	t.Parallel()
	s := &terminal{Lab: harness.NewLab(t)}
	prefix := filepath.Join(s.Dir, "my programs")
	s.env = []string{"PATH=" + prefix + "/bin:" + os.Getenv("PATH"), "LANJOBS_DATA_DIR=" + filepath.Join(s.Dir, "data")}
	commit := s.clone()
	s.typed(`make -C src install PREFIX="$PWD/my programs"; mv src away`)
	s.usesLanjobs(commit)
	for file, has := range map[string]string{"man/man1/lanjobs.1": ".TH lanjobs", "bash-completion/completions/lanjobs": "complete -o",
		"zsh/site-functions/_lanjobs": "#compdef", "fish/vendor_completions.d/lanjobs.fish": "complete -c"} {
		if !strings.Contains(repo.ReadText(t, prefix, "share/"+file), has) {
			t.Errorf("%s lacks %q", file, has)
		}
	}
	systemtest.NeedPrograms(t, "ps")
	const uninstall = `make -s -C away uninstall PREFIX="$PWD/my programs"`
	s.typed(`echo '{name: first, run: exit 0}' | lanjobs submit -`)
	if said := s.typed("! " + uninstall); !strings.Contains(said, "lanjobs stop") {
		t.Errorf("make uninstall under a running node: %s", said)
	}
	s.typed("lanjobs stop")
	s.WaitFor(harness.Patience, "the node has ended", func() bool {
		return !slices.ContainsFunc(s.Processes(""), func(p harness.Process) bool { return slices.Contains(p.Words, "serve") })
	})
	if left := s.typed(uninstall + ` >/dev/null; find "my programs" -type f`); left != "" {
		t.Errorf("make uninstall left %s", left)
	}
}

// packageManager is the lines that install, upgrade and remove the package in the folder $DIST.
type packageManager struct{ program, install, upgrade, remove string }

func TestProcInstallPackages(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	s := &terminal{Lab: harness.NewLab(t)}
	commit := s.clone()
	s.env = append(s.env, "GOPROXY=file://"+s.typed("go env GOMODCACHE")+"/cache/download,"+s.typed("go env GOPROXY")) // nfpm needs the network only once
	s.typed("make -C src dist TARGETS=linux/" + runtime.GOARCH + "; mv src/dist dist; rm -rf src; cd dist; sha256sum -c SHA256SUMS")
	for _, m := range []packageManager{
		{"dpkg", "dpkg --no-triggers -i $DIST/*.deb", "dpkg --no-triggers -i $DIST/*.deb", "dpkg --no-triggers --purge lanjobs"},
		{"rpm", "rpm -i --nodeps $DIST/*.rpm", "rpm -U --nodeps --replacepkgs $DIST/*.rpm", "rpm -e lanjobs"},
	} {
		t.Run(m.program, func(t *testing.T) {
			t.Parallel()
			systemtest.NeedPrograms(t, m.program)
			machine, home := emptyMachine(t, "DIST="+filepath.Join(s.Dir, "dist"))
			m.keepsWork(machine, home, commit)
		})
	}
}

// emptyMachine returns a terminal on a copy of this system that has no lanjobs, and whose systemd is a script.
func emptyMachine(t *testing.T, env ...string) (*terminal, *userHome) {
	h := newHome(t)
	b := harness.NewBox(t, []string{"--mount", "--pid", "--net"}, `
		mkdir "$1/layers"; mount -t tmpfs none "$1/layers"; mount -t tmpfs none /run
		for d in usr etc var; do
			mkdir "$1/layers/$d" "$1/layers/$d.work"
			mount -t overlay none -o "lowerdir=/$d,upperdir=$1/layers/$d,workdir=$1/layers/$d.work" /$d
		done
		rm -f /usr/local/bin/lanjobs /etc/systemd/system/lanjobs.service
		install "$1"/tools/* /usr/bin/ # rpm runs its scripts with a PATH of its own
		mkdir -p /run/systemd/system "$1/home/.config/systemd/user"
		ln -s /etc/systemd/system/lanjobs.service "$1/home/.config/systemd/user/"`, h.Dir)
	env = append(env, "SUDO_USER=", "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
	return &terminal{h.Lab, b.Enter, slices.Concat(h.env, env)}, h
}

const serviceUnit = "/etc/systemd/system/lanjobs.service"

// keepsWork installs the package and runs jobs. An upgrade restarts the service under a running task. A removal stops the service, or a node
// in the background, and the work continues from its checkpoint after the next install.
func (m packageManager) keepsWork(s *terminal, h *userHome, commit string) {
	t := s.T
	s.typed(m.install)
	s.usesLanjobs(commit)
	s.typed("lanjobs service install; test ! -e /usr/local/bin/lanjobs")

	s.typed(`mkdir own; printf '#!/bin/sh\necho mine\n' > own/sort; chmod +x own/sort`)
	s.Write(filepath.Join(s.Dir, "own.yaml"), "name: own\nenv: {PATH: '"+s.Dir+"/own:${PATH}'}\nrun: sort\n")
	if out := s.typed("lanjobs run own.yaml"); !strings.Contains(out, "mine") {
		t.Errorf("the folder of lanjobs hid the job's own program: %q", out)
	}

	carry := h.Submit(h.n, h.File("carry", harness.Lease(harness.LongLease), harness.UntilGate))
	h.Starts("carry", 1, harness.Patience)
	h.Renewed(carry, harness.LongLease)
	var before, after apitype.ProcessView
	h.process(&before)
	s.typed(m.upgrade)
	h.WaitFor(harness.Patience, "the service is restarted", func() bool { return h.process(&after) && after.PID != before.PID })
	h.Open("carry")
	h.Ends(h.n, carry, task.JobSucceeded, harness.Patience)
	h.Ledger.OneStart(t, "carry", 1)

	id := h.Submit(h.n, h.File("steps", harness.Lease(time.Minute), harness.Steps))
	for attempt := 1; attempt <= 2; attempt++ { // under the service, then in the background
		h.Starts("steps", attempt, harness.Patience)
		awaitSaved(h.Lab, "steps", h.Ledger.Count("steps", "saved")+2)
		s.typed(m.remove + "; test ! -e /usr/bin/lanjobs; test ! -e " + serviceUnit)
		if h.process(&after) {
			t.Fatalf("removal %d left a node without its program", attempt)
		}
		s.typed(m.install + "; lanjobs restart")
	}
	h.Starts("steps", 3, harness.Patience)
	resumed(h.Lab, "steps", "")
	h.Open("steps")
	h.Ends(h.n, id, task.JobSucceeded, harness.Patience)
}
