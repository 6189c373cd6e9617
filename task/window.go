package task

import (
	"fmt"

	"lanjobs/task/text/paste"
)

// A version mixes with the two releases before it. These constants name the older of the two. Each release moves them, and a test compares
// them with testdata/compat/releases.txt.
const (
	OldestRelease = "0.8.0"
	OldestLevel   = 9
)

// TooOld reports whether a node of a level is too old to work together with this version. The level 0 is not known, and does not count.
//
// Such a node stays a member and keeps its copy of the ledger. The cluster therefore stays at its level, so that its program can still read
// its data folder. The node neither gets work from this version nor gives it any.
func TooOld(level int) bool { return level > 0 && level < OldestLevel }

// OldMemberProblem returns the error for a member that is too old for its leader. The detail says what to type, because the log of an old
// node shows no hint.
func OldMemberProblem(name, version string) *Problem {
	detail := fmt.Sprintf("%s gets no work, because it last ran lanjobs %s, and this cluster needs %s or later. Its data is unchanged. "+
		"Copy the new program to %s, and type there: %s", name, version, OldestRelease, name, paste.Command("lanjobs restart"))
	return NewProblem(ErrConflict, detail, "For a service: "+paste.Command("lanjobs help upgrade")+" · If the machine does not answer: "+paste.Command("lanjobs doctor"))
}

// OldClusterProblem returns the error for a cluster whose leader is too old for this version. who is the leader or the cluster.
func OldClusterProblem(who, version string) *Problem {
	detail := fmt.Sprintf("%s runs lanjobs %s, and this version works only with %s or later.", who, version, OldestRelease)
	return NewProblem(ErrConflict, detail,
		"Upgrade the cluster as a whole. First type on every machine: "+paste.Command("lanjobs stop")+" · Then on each, with the new program: "+paste.Command("lanjobs restart")+" · "+
			"For services: "+paste.Command("lanjobs help upgrade"))
}
