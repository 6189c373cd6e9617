//go:build linux

package harness

import (
	"os"
	"strings"
	"testing"

	"lanjobs/node/raft/consensus"
)

// CalmTempo is a tempo at which a node can stall for two seconds without causing an election.
const CalmTempo = "5"

// UseCalmTempo gives that tempo to all nodes that inherit the environment of the tests. Call it from TestMain.
func UseCalmTempo() { os.Setenv(consensus.TestTempoVariable, CalmTempo) }

// TempoSetting returns the tempo of the running test as NAME=VALUE, for a node that does not inherit the environment.
func TempoSetting() string {
	return consensus.TestTempoVariable + "=" + os.Getenv(consensus.TestTempoVariable)
}

// followTempoInName gives the default tempo to a test whose name ends in AtDefaultTempo. Setenv panics in a parallel test, so no other test
// of the package can run beside such a test.
func followTempoInName(t *testing.T) {
	name, _, _ := strings.Cut(t.Name(), "/")
	if strings.HasSuffix(name, "AtDefaultTempo") {
		t.Setenv(consensus.TestTempoVariable, "")
	}
}
