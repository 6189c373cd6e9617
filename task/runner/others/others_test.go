package others

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func running(pid, parent int, name string, seconds time.Duration) proc {
	return proc{id: id{pid, uint64(pid)}, parent: parent, names: []string{name}, used: seconds * time.Second}
}

func TestTasksCountNeitherAsLoadNorAsPrograms(t *testing.T) {
	own := Own{Roots: []int{10}, Marked: func(pid int) bool { return pid == 30 }}
	first := []proc{running(1, 0, "init", 50), running(10, 1, "guard", 1), running(11, 10, "sh", 0), running(12, 11, "blender", 9), running(13, 11, "ffmpeg", 90),
		running(20, 1, "make", 5), running(21, 20, "cc", 3)}
	second := func(make time.Duration) []proc {
		return []proc{running(1, 0, "init", 50), running(10, 1, "guard", 95), running(12, 1, "blender", 19), // its parent has ended
			running(20, 1, "make", make), running(22, 20, "cc", 2), running(30, 1, "container", 4), running(31, 30, "blender", 4)}
	}
	for _, c := range []struct {
		rollsUp bool
		make    time.Duration
		load    float64
	}{{true, 5 + 3 + 8, 25}, {false, 5, 5}} {
		var m Meter
		if s := m.compare(slices.Clone(first), own, time.Hour, 4, c.rollsUp); s.Over != 0 {
			t.Errorf("the first look has measured %+v", s)
		}
		s := m.compare(second(c.make), own, time.Hour+10*time.Second, 4, c.rollsUp)
		if slices.Sort(s.Programs); s.Load != c.load || s.Over != 10*time.Second || !slices.Equal(s.Programs, []string{"cc", "init", "make"}) {
			t.Errorf("%+v: %+v", c, s)
		}
	}
}

func TestReusedPidAndCycleOfParents(t *testing.T) {
	procs := []proc{running(5, 10, "game", 0), running(10, 1, "guard", 0), {pid: 7, parent: 8}, {pid: 8, parent: 7}}
	s := new(Meter).compare(procs, Own{Roots: []int{10}, Marked: func(int) bool { return false }}, 0, 1, false)
	if !slices.Equal(s.Programs, []string{"game"}) {
		t.Errorf("%+v", s)
	}
}

// The test binary is the other program. It waits for the end of its input.
func TestMain(m *testing.M) {
	if os.Getenv("OTHERS_TEST") != "" {
		_, _ = os.Stdout.WriteString("\n")
		_, _ = os.Stdin.Read(make([]byte, 1))
		return
	}
	m.Run()
}

func TestLookAtThisSystem(t *testing.T) {
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	child := exec.CommandContext(t.Context(), exe)
	child.Env = append(os.Environ(), "OTHERS_TEST=x1")
	in, _ := child.StdinPipe()
	out, _ := child.StdoutPipe()
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = in.Close(), child.Wait() }()
	if _, err := bufio.NewReader(out).ReadByte(); err != nil {
		t.Fatal(err)
	}
	origin := func(own Own) origin {
		var m Meter
		if _, err := m.Look(t.Context(), own, 0); err != nil {
			t.Fatal(err)
		}
		for _, p := range m.last {
			if p.pid == child.Process.Pid && slices.Contains(p.names, filepath.Base(exe)) {
				return p.origin
			}
		}
		t.Fatalf("%s is not among %d processes", exe, len(m.last))
		return 0
	}
	got := []any{origin(Own{Marked: MarkedWith("NONE=")}), origin(Own{Roots: []int{os.Getpid()}, Marked: MarkedWith("NONE=")}), origin(Own{Marked: MarkedWith("OTHERS_TEST=")})}
	if !slices.Equal(got, []any{foreign, descendant, stray}) {
		t.Errorf("origins %v", got)
	}
}
