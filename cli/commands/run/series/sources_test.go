package series

import (
	"testing"

	"lanjobs/cli/files/syncer"
)

func TestPatternIsDividedAtItsFirstWildcard(t *testing.T) {
	for pattern, want := range map[string]syncer.Pattern{
		"scans/2020/**/*.png": {Dir: "scans/2020", Below: "**/*.png"},
		"*.wav":               {Dir: ".", Below: "*.wav"},
		`Cam \[1]/**`:         {Dir: "Cam [1]", Below: "**"},
		"../in/a*/b.txt":      {Dir: "../in", Below: "a*/b.txt"},
		"a.wav":               {Dir: ".", Below: "*.wav"},
		`in/2020/a\?.wav`:     {Dir: "in", Below: "**/*.wav"},
	} {
		if got := splitPattern(pattern); got != want {
			t.Errorf("%s: got %+v, want %+v", pattern, got, want)
		}
	}
}
