package commands

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/apitest"
)

// slowShare is a cluster whose machine nas shares the current folder, but takes its time to say so.
type slowShare struct {
	*fakeMachine
	timeouts int
}

func newSlowShare(t *testing.T, delay time.Duration) *slowShare {
	s := &slowShare{fakeMachine: newAdviceMachine(t)}
	s.write("work.sh", "true\n")
	nas := apitype.NodeView{ID: "n2", Name: "nas", State: apitype.NodeReady, OS: "linux", Slots: 4}
	s.api.view.Nodes = append(s.api.view.Nodes, nas)
	s.api.Reply(apitype.CheckPath, func(r *http.Request) apitype.List[apitype.PathView] {
		asked := apitest.BodyOf(apitype.CheckPath, r)
		answer := func(id task.NodeID) apitype.PathView {
			if asked.WaitSeconds < delay.Seconds() {
				s.timeouts++
				return apitype.PathView{Node: id, Problem: "no answer in time"}
			}
			return apitype.PathView{Node: id, Exists: true, Modified: time.Now()}
		}
		return apitype.List[apitype.PathView]{Items: task.Map(asked.Nodes, answer)}
	})
	return s
}

func TestSlowMachineStillSharesTheFolder(t *testing.T) {
	s := newSlowShare(t, 4*time.Second)
	s.reaches(`lanjobs run --detach -- sh work.sh`, `"sharing":\[[^\]]*"nas"`)
	if strings.Contains(s.err.String(), "nas") {
		t.Error(s.transcript())
	}
}

func TestMachineThatDoesNotAnswerIsNamedAndAwaitedOnce(t *testing.T) {
	for line, want := range map[string]string{
		`--detach -- sh work.sh`:                 "nas did not answer",
		`--detach --each '*.mov' -- wc {}`:       "nas did not answer",
		`--detach --here -- sh work.sh`:          "leaves out nas",
		`--detach --here --on nas -- sh work.sh`: "nas did not answer",
	} {
		t.Run(line, func(t *testing.T) {
			s := newSlowShare(t, time.Hour)
			s.types("lanjobs run " + line)
			s.wants("the message", s.err.String(), want)
			if s.timeouts != 1 {
				t.Errorf("the command has waited %d times\n%s", s.timeouts, s.transcript())
			}
		})
	}
}

func TestJobStoresTheMountPointsOfItsFolder(t *testing.T) {
	onNAS := task.WorkdirMount{Machine: "nas", Point: "/mnt/share"}
	for _, c := range []struct {
		flags    string
		isStored bool
	}{
		{"--here", true},
		{"", true},
		{"--files work.sh", false},
	} {
		s := newSlowShare(t, 0)
		s.api.Reply(apitype.CheckPath, func(*http.Request) apitype.List[apitype.PathView] {
			return apitype.List[apitype.PathView]{Items: []apitype.PathView{{Node: "n2", Exists: true, Modified: time.Now(), MountPoint: onNAS.Point}}}
		})
		if s.types("lanjobs run --detach "+c.flags+" -- sh work.sh") != exit.Done {
			t.Fatal(s.transcript())
		}
		if got := s.api.jobs[0].spec.Stages[0].WorkdirMounts; slices.Contains(got, onNAS) != c.isStored {
			t.Errorf("got the mounts %v, want %+v", got, c)
		}
	}
}

func TestUpdateKeepsTheMountPointsOfTheFolder(t *testing.T) {
	b := newUpdateMachine(t, "version", "work.sh", "true\n")
	b.expect(exit.Done, "run", "--detach", "--name", "score", "--here", "--", "sh", "work.sh")
	want := []task.WorkdirMount{{Machine: "nas", Point: "/mnt/share"}}
	b.api.jobs[0].spec.Stages[0].WorkdirMounts = want
	b.expect(exit.Done, "retry", "score", "--update", "--set", "timeout=1h")
	if got := b.sent.Stages[0].WorkdirMounts; !slices.Equal(got, want) {
		t.Errorf("got the mounts %v, want %v", got, want)
	}
}
