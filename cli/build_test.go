package cli

import (
	"runtime/debug"
	"testing"
)

func TestPlainGoBuildKnowsItsVersion(t *testing.T) {
	const pseudo = "v0.0.0-20261226011631-e32bd0c5eb44"
	checkout := func(module, modified string) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Version: module}, Settings: []debug.BuildSetting{
			{Key: "vcs.revision", Value: "e32bd0c5eb44b1ed3dc6cea978251274fa25a15d"}, {Key: "vcs.time", Value: "2026-12-26T01:16:31Z"}, {Key: "vcs.modified", Value: modified}}}
	}
	for _, c := range []struct {
		name string
		info *debug.BuildInfo
		want Build
	}{
		{"a commit", checkout(pseudo, "false"), Build{"0.3.0-dev.20261226011631.0+e32bd0c5", "e32bd0c5"}},
		{"no module version", checkout("(devel)", "false"), Build{"0.3.0-dev.20261226011631.0+e32bd0c5", "e32bd0c5"}},
		{"a tag", checkout("v0.2.0", "false"), Build{"0.2.0", "e32bd0c5"}},
		{"a tag with changes", checkout("v0.2.0+dirty", "true"), Build{"0.3.0-dev.20261226011631.0+e32bd0c5.dirty", "e32bd0c5"}},
		{"after a candidate", checkout("v0.3.0-rc.1.0.20261226011631-e32bd0c5eb44", "false"), Build{"0.3.0-rc.1.dev.20261226011631.0+e32bd0c5", "e32bd0c5"}},
		{"a candidate with changes", checkout("v0.3.0-rc.1+dirty", "true"), Build{"0.3.0-rc.1.dev.20261226011631.0+e32bd0c5.dirty", "e32bd0c5"}},
		{"after an old candidate", checkout("v0.2.0-rc.1.0.20261226011631-e32bd0c5eb44", "false"), Build{"0.3.0-dev.20261226011631.0+e32bd0c5", "e32bd0c5"}},
		{"no git", &debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}, Build{Version: "0.3.0-dev"}},
		{"no record", nil, Build{Version: "0.3.0-dev"}},
	} {
		if got := BuildOf(c.info, "0.3.0"); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}
