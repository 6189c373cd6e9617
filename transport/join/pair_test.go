package join

import "testing"

func TestDevelopmentBuildMayPair(t *testing.T) {
	c := PairClaim{Node: "3f0c4d52-6f0e-4d0c-9d53-2b1a6f1f8a11", Name: "pc", OS: "linux", Arch: "amd64", Version: "0.3.0-rc.1.dev.20261226191125.10+be076704.dirty"}
	if err := c.Check(); err != nil {
		t.Error(err)
	}
}
