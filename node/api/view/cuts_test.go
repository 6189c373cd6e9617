package view

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// withCuts returns the view of a cluster whose machines are named by letters. Each of the cuts has two letters.
func withCuts(voting, standbys string, cuts ...string) *View {
	v := &View{State: fsm.New(), members: map[task.NodeID]Member{}, leader: "c"}
	for name := range strings.SplitSeq(voting+standbys, "") {
		m := Member{ID: task.NodeID(name), Role: RoleStandby}
		if strings.Contains(voting, name) {
			m.Role = RoleVoter
		}
		for _, cut := range cuts {
			if strings.Contains(cut, name) {
				m.CutOffFrom = append(m.CutOffFrom, task.NodeID(strings.Replace(cut, name, "", 1)))
			}
		}
		v.members[m.ID] = m
		info := task.NodeInfo{ID: m.ID, Name: name, Version: "1", Slots: 1, Voter: true, Level: fsm.Level}
		v.ApplyEntry(v.Index+1, &fsm.Entry{Commands: []fsm.Command{&fsm.RegisterNode{Info: info, Incarnation: 1}}})
	}
	v.Cluster.ID = "home"
	v.voters = voters(slices.Collect(maps.Values(v.members)), "c", 0)
	return v
}

func TestStatusNamesTheMachineInTheMiddle(t *testing.T) {
	const depends = "depends on c, because a and b"
	for story, c := range map[string]struct {
		view *View
		want string
	}{
		"no cut":                        {withCuts("abc", ""), "survives 1 failure"},
		"two voters are apart":          {withCuts("abc", "", "ab"), depends},
		"a stand-by can relay too":      {withCuts("abc", "d", "ab"), "survives 1 failure"},
		"the stand-by reaches only one": {withCuts("abc", "d", "ab", "ad"), depends},
		"only a stand-by is cut off":    {withCuts("abc", "d", "ad", "bd"), "survives 1 failure"},
		"five voters":                   {withCuts("abcde", "", "ab"), "survives 2 failures"},
	} {
		if got := c.view.tolerance("failure"); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", story, got, c.want)
		}
	}
}

// Scripts begin with "lanjobs status || exit", and all machines of such a cluster work.
func TestClusterWithACutStaysHealthy(t *testing.T) {
	v := withCuts("abc", "", "ab")
	if health, sentence := v.health(3, 3); health != apitype.Healthy || strings.Contains(sentence, "survives") {
		t.Errorf("got %s: %s; want healthy, and no promise to survive a failure", health, sentence)
	}
}

func TestCutFromTheLeaderIsNotBlamedOnAFirewall(t *testing.T) {
	v := withCuts("c", "ab", "ac")
	notices := v.blockedNotices([]apitype.NodeView{{ID: "a", Name: "a", Incoming: apitype.IncomingBlocked}})
	if len(notices) != 1 || !strings.HasPrefix(notices[0], "a and the leader c cannot reach each other") {
		t.Errorf("got %q, want one notice that names both machines", notices)
	}
}
