//go:build e2e && linux

package cli_test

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

	"lanjobs/task"
	"lanjobs/transport"
)

// terminal runs lines as a person types them, in the folder of a test.
type terminal struct {
	*lab
	wrap []string // a command that runs the shell
	env  []string
}

func (s *terminal) typed(line string) string {
	s.t.Helper()
	words := slices.Concat(s.wrap, []string{"sh", "-ec", `cd "$1"; ` + line, "sh", s.dir})
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = slices.Concat(os.Environ(), []string{"MAKEFLAGS=", "NO_COLOR=1"}, s.env)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return strings.TrimSpace(string(out))
}

// clone clones the commit that is checked out from a git URL into the folder src, and returns its short hash.
func (s *terminal) clone() (commit string) {
	s.t.Helper()
	needPrograms(s.t, "git", "make")
	checkout, err := filepath.Abs("..")
	if err != nil {
		s.t.Fatal(err)
	}
	s.env = append(s.env, "CHECKOUT="+checkout)
	s.typed(`git clone -q --depth 1 "file://$CHECKOUT" src`)
	return s.typed(`git -C "$CHECKOUT" rev-parse HEAD`)[:8]
}

// usesLanjobs checks the version of the lanjobs in PATH, and lets it compress two files. The tasks call lanjobs too.
func (s *terminal) usesLanjobs(commit string) {
	s.t.Helper()
	if version := s.typed("lanjobs version"); !strings.Contains(version, commit) {
		s.t.Errorf("%q lacks the commit %s", version, commit)
	}
	files := map[string][]byte{"a": s.randomFile("in/a.raw", 100_000), "b c": s.randomFile("in/b c.raw", 10)}
	s.typed(`lanjobs run --each 'in/*.raw' --results '{/.}.gz' -- sh -c 'gzip < "$1" > "$2"; lanjobs task progress 1/1' sh {} {/.}.gz`)
	for name, content := range files {
		r, err := gzip.NewReader(strings.NewReader(readText(s.t, s.dir, name+".gz")))
		if err != nil {
			s.t.Fatal(err)
		}
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, content) {
			s.t.Errorf("%s.gz does not hold its file: %v", name, err)
		}
	}
}

func TestProcInstallFromGit(t *testing.T) {
	t.Parallel()
	s := &terminal{lab: newLab(t)}
	prefix := filepath.Join(s.dir, "my programs")
	s.env = []string{"PATH=" + prefix + "/bin:" + os.Getenv("PATH"), "LANJOBS_DATA_DIR=" + filepath.Join(s.dir, "data")}
	commit := s.clone()
	s.typed(`make -C src install PREFIX="$PWD/my programs"; mv src away`)
	s.usesLanjobs(commit)
	for file, has := range map[string]string{"man/man1/lanjobs.1": ".TH lanjobs", "bash-completion/completions/lanjobs": "complete -o",
		"zsh/site-functions/_lanjobs": "#compdef", "fish/vendor_completions.d/lanjobs.fish": "complete -c"} {
		if !strings.Contains(readText(t, prefix, "share/"+file), has) {
			t.Errorf("%s lacks %q", file, has)
		}
	}
	needPrograms(t, "ps")
	const uninstall = `make -s -C away uninstall PREFIX="$PWD/my programs"`
	s.typed(`echo '{name: first, run: exit 0}' | lanjobs submit -`)
	if said := s.typed("! " + uninstall); !strings.Contains(said, "lanjobs stop") {
		t.Errorf("make uninstall under a running node: %s", said)
	}
	s.typed("lanjobs stop")
	s.waitFor(patience, "the node has ended", func() bool {
		return !slices.ContainsFunc(s.processes(""), func(p process) bool { return slices.Contains(p.words, "serve") })
	})
	if left := s.typed(uninstall + ` >/dev/null; find "my programs" -type f`); left != "" {
		t.Errorf("make uninstall left %s", left)
	}
}

// packageManager is the lines that install, upgrade and remove the package in the folder $DIST.
type packageManager struct{ program, install, upgrade, remove string }

func TestProcInstallPackages(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	s := &terminal{lab: newLab(t)}
	commit := s.clone()
	s.env = append(s.env, "GOPROXY=file://"+s.typed("go env GOMODCACHE")+"/cache/download,"+s.typed("go env GOPROXY")) // nfpm needs the network only once
	s.typed("make -C src dist TARGETS=linux/" + runtime.GOARCH + "; mv src/dist dist; rm -rf src; cd dist; sha256sum -c SHA256SUMS")
	for _, m := range []packageManager{
		{"dpkg", "dpkg --no-triggers -i $DIST/*.deb", "dpkg --no-triggers -i $DIST/*.deb", "dpkg --no-triggers --purge lanjobs"},
		{"rpm", "rpm -i --nodeps $DIST/*.rpm", "rpm -U --nodeps --replacepkgs $DIST/*.rpm", "rpm -e lanjobs"},
	} {
		t.Run(m.program, func(t *testing.T) {
			t.Parallel()
			needPrograms(t, m.program)
			machine, home := emptyMachine(t, "DIST="+filepath.Join(s.dir, "dist"))
			m.keepsWork(machine, home, commit)
		})
	}
}

// emptyMachine returns a terminal on a copy of this system that has no lanjobs, and whose systemd is a script.
func emptyMachine(t *testing.T, env ...string) (*terminal, *userHome) {
	h := newHome(t)
	b := newBox(t, []string{"--mount", "--pid", "--net"}, `
		mkdir "$1/layers"; mount -t tmpfs none "$1/layers"; mount -t tmpfs none /run
		for d in usr etc var; do
			mkdir "$1/layers/$d" "$1/layers/$d.work"
			mount -t overlay none -o "lowerdir=/$d,upperdir=$1/layers/$d,workdir=$1/layers/$d.work" /$d
		done
		rm -f /usr/local/bin/lanjobs /etc/systemd/system/lanjobs.service
		install "$1"/tools/* /usr/bin/ # rpm runs its scripts with a PATH of its own
		mkdir -p /run/systemd/system "$1/home/.config/systemd/user"
		ln -s /etc/systemd/system/lanjobs.service "$1/home/.config/systemd/user/"`, h.dir)
	env = append(env, "SUDO_USER=", "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
	return &terminal{h.lab, b.enter, slices.Concat(h.env, env)}, h
}

const serviceUnit = "/etc/systemd/system/lanjobs.service"

// keepsWork installs the package and runs jobs. An upgrade restarts the service under a running task. A removal stops the service, or a node
// in the background, and the work continues from its checkpoint after the next install.
func (m packageManager) keepsWork(s *terminal, h *userHome, commit string) {
	t := s.t
	s.typed(m.install)
	s.usesLanjobs(commit)
	s.typed("lanjobs service install; test ! -e /usr/local/bin/lanjobs")

	s.typed(`mkdir own; printf '#!/bin/sh\necho mine\n' > own/sort; chmod +x own/sort`)
	s.write(filepath.Join(s.dir, "own.yaml"), "name: own\nenv: {PATH: '"+s.dir+"/own:${PATH}'}\nrun: sort\n")
	if out := s.typed("lanjobs run own.yaml"); !strings.Contains(out, "mine") {
		t.Errorf("the folder of lanjobs hid the job's own program: %q", out)
	}

	carry := h.submit(h.n, h.file("carry", lease(longLease), untilGate))
	h.starts("carry", 1, patience)
	h.renewed(carry, longLease)
	var before, after transport.ProcessView
	h.process(&before)
	s.typed(m.upgrade)
	h.waitFor(patience, "the service is restarted", func() bool { return h.process(&after) && after.PID != before.PID })
	h.open("carry")
	h.ends(h.n, carry, task.JobSucceeded, patience)
	h.ledger.oneStart(t, "carry", 1)

	id := h.submit(h.n, h.file("steps", lease(time.Minute), steps))
	for attempt := 1; attempt <= 2; attempt++ { // under the service, then in the background
		h.starts("steps", attempt, patience)
		h.saved("steps", h.ledger.count("steps", "saved")+2)
		s.typed(m.remove + "; test ! -e /usr/bin/lanjobs; test ! -e " + serviceUnit)
		if h.process(&after) {
			t.Fatalf("removal %d left a node without its program", attempt)
		}
		s.typed(m.install + "; lanjobs restart")
	}
	h.starts("steps", 3, patience)
	h.resumed("steps", "")
	h.open("steps")
	h.ends(h.n, id, task.JobSucceeded, patience)
}
