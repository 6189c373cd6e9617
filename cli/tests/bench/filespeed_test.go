//go:build bench && linux

package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

// TestFileSpeed prints the table of `make bench-files`: lanjobs beside rsync, scp and cp, between network namespaces at 1 Gbit/s. It never
// fails because of a number.
func TestFileSpeed(t *testing.T) {
	t.Run("large", func(t *testing.T) {
		s := newSpeedLab(t, "abc", "1gbit")
		s.at("a", "head -c 4G /dev/urandom > big")
		s.serve("/usr/sbin/sshd", "-D", "-f", "/dev/null", "-h", s.Dir+"/key", "-o", "AuthorizedKeysFile="+s.Dir+"/key.pub", "-o", "StrictModes=no", "-o", "PidFile=none",
			"-o", "Subsystem=sftp internal-sftp")
		ours := s.at("a", "lanjobs run --on b --workdir '' --each big -- true")
		compare("one file of 4 GiB at 1 Gbit/s", ours, rival{"rsync", s.at("b", "rsync rsync://10.77.0.1/all/big copy/")},
			rival{"scp", s.at("b", "scp -q -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null 10.77.0.1:$PWD/big copy/")})
		compare("the same on one machine", s.at("a", "lanjobs run --on a --workdir '' --each big -- true"), rival{"`cp`", s.at("a", "cp big copy/")})
	})
	t.Run("small", func(t *testing.T) {
		s := newSpeedLab(t, "abc", "1gbit")
		for i := range 10_000 {
			s.RandomFile(fmt.Sprint("small/", i), 4<<10)
		}
		ours := s.at("a", "lanjobs run --on b --files 'small/*' -- true")
		// The worker stores the files after the task has started. That must not slow rsync down.
		s.at("b", `until [ $(ls "$LANJOBS_DATA_DIR/files" | grep -cv part) -ge 10000 ]; do sleep 0.1; done`)
		compare("10,000 files of 4 KiB, with the upload", ours, rival{"rsync", s.at("b", "rsync -r rsync://10.77.0.1/all/small copy/")},
			rival{"`rsync --fsync`", s.at("b", "rsync -r --fsync rsync://10.77.0.1/all/small synced/")})
	})
	t.Run("many", func(t *testing.T) {
		// Skip the name f: its interface would be called vf, which is a keyword of the ip command.
		s := newSpeedLab(t, "abcdeghijk", "200mbit") // ten machines share the CPUs and the disk of this one
		s.RandomFile("scene", 128<<20)
		ours, theirs := s.at("a", "lanjobs run "+s.JobFile("all", "name: all\nfiles: [scene]\nbroadcast: true\nrun: 'true'\n")), time.Duration(0)
		for _, n := range s.Nodes[1:] {
			theirs += s.at(n.Name, "rsync rsync://10.77.0.1/all/scene copy/")
		}
		compare("one file of 128 MiB to nine machines at 200 Mbit/s", ours, rival{"nine times rsync", theirs})
	})
	t.Run("memory", func(t *testing.T) {
		s := newSpeedLab(t, "abc", "")
		before := peakMemory(s.Nodes[0])
		s.at("a", "truncate -s 5GB $(seq -f hole%g 20); lanjobs run --on b --workdir '' --each 'hole*' -- true")
		fmt.Printf("| most memory of a node that sends 100 GB | %d MB | idle %d MB | |\n", peakMemory(s.Nodes[0]), before)
	})
}

// rival is another program that has done the same work.
type rival struct {
	name string
	took time.Duration
}

// compare prints a row of the table.
func compare(what string, ours time.Duration, rivals ...rival) {
	var beside []string
	for _, r := range rivals {
		beside = append(beside, fmt.Sprintf("%s %.1f s", r.name, r.took.Seconds()))
	}
	fmt.Printf("| %s | %.1f s | %s | %.1f |\n", what, ours.Seconds(), strings.Join(beside, ", "), ours.Seconds()/rivals[0].took.Seconds())
}

// speedLab is a cluster whose machine a also serves the folder of the test by rsync.
type speedLab struct{ *harness.Lab }

func newSpeedLab(t *testing.T, letters, rate string) speedLab {
	l, w := harness.LAN(t)
	for _, letter := range letters {
		if n := w.Host(string(letter)); rate != "" {
			w.Must("tc", "-n", n.Space, "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", rate, "burst", "1m", "latency", "20ms")
		}
	}
	s := speedLab{l}
	s.at("a", `mkdir -p /run/sshd; ssh-keygen -q -N '' -f key; printf '[all]\npath = %s\nuid = 0\n' $PWD > rsyncd.conf`)
	s.serve("rsync", "--daemon", "--no-detach", "--config", l.Dir+"/rsyncd.conf")
	l.Start()
	return s
}

// serve starts a server on machine a.
func (s speedLab) serve(words ...string) {
	cmd := exec.CommandContext(s.T.Context(), "ip", append([]string{"netns", "exec", s.Nodes[0].Space}, words...)...)
	if err := cmd.Start(); err != nil {
		s.T.Fatal(err)
	}
	s.T.Cleanup(func() { _ = cmd.Wait() })
}

// at returns how long a script takes on a machine. It starts with an empty folder "copy" and a disk that has nothing to write.
func (s speedLab) at(name, script string) (took time.Duration) {
	for _, script := range []string{"rm -rf copy; mkdir copy; sync", script} {
		cmd := exec.Command("ip", "netns", "exec", s.Node(name).Space, "sh", "-ec", script)
		cmd.Dir, cmd.Env = s.Dir, append(os.Environ(), "LANJOBS_DATA_DIR="+s.Node(name).Dir, "PATH="+filepath.Dir(s.Exe)+":"+os.Getenv("PATH"))
		begin := time.Now()
		if out, err := cmd.CombinedOutput(); err != nil {
			s.T.Fatalf("%s: %v\n%s", script, err, out)
		}
		took = time.Since(begin)
	}
	return took
}

// peakMemory returns the most memory that the agent has had, in MB.
func peakMemory(n *harness.Member) (mb int) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	_, _ = fmt.Sscan(peak, &mb)
	return mb / 1000
}
