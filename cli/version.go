package cli

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/version"
)

func versionCommand() *command.Command {
	return &command.Command{
		Name: "version", Short: "show the version of this program and of the cluster", Takes: command.TakesOutput | command.TakesDataDir,
		Run: func(ctx context.Context, c *command.Call) error {
			v := versionView{Version: c.Host.Version, Commit: Commit, Level: node.Level, OS: runtime.GOOS, Arch: runtime.GOARCH, Go: runtime.Version()}
			text := "lanjobs " + c.Host.Version
			if !strings.Contains(v.Version, v.Commit) { // the version of a development build has the commit in it
				text += " (commit " + v.Commit + ")"
			}
			if c.Screen.Wide() {
				text += "  " + v.OS + "/" + v.Arch + "  " + v.Go
			}
			return c.Screen.Show(screen.Answer{Value: &v, Names: []string{c.Host.Version}, Head: append([]string{text}, clusterLevel(ctx, c, &v)...)})
		},
	}
}

type versionView struct {
	Version string `json:"version"`
	Commit  string `json:"commit,omitempty"`
	Level   int    `json:"level"` // the highest feature level (version of the cluster's data format) supported
	OS      string `json:"os"`
	Arch    string `json:"arch"`
	Go      string `json:"go"`
	// These fields describe the local node, if one runs.
	Node         string   `json:"node_version,omitempty"`
	Cluster      string   `json:"cluster,omitempty"`
	ClusterLevel int      `json:"cluster_level,omitempty"`
	HeldBackBy   []string `json:"held_back_by,omitempty"`
}

// levelTimeout is how long lanjobs version waits for the node's status.
const levelTimeout = 2 * time.Second

func clusterLevel(ctx context.Context, c *command.Call, v *versionView) (lines []string) {
	s, err := c.API.Try(ctx, apitype.GetStatus, client.Limit(levelTimeout))
	if err != nil {
		return nil
	}
	v.Node = s.Version
	v.Cluster = s.Name
	v.ClusterLevel = s.Level
	v.HeldBackBy = s.HeldBackBy
	if len(s.Nodes) == 0 { // the node has just started, and does not know the level yet
		v.ClusterLevel = 0
	}
	if version.Compare(s.Version, c.Host.Version) > 0 {
		lines = append(lines, fmt.Sprintf("the local node runs the newer version %s; see: %s", s.Version, paste.Command("lanjobs help upgrade")))
	} else if s.Version != c.Host.Version {
		lines = append(lines, fmt.Sprintf("the local node runs version %s; restart it to run %s", s.Version, c.Host.Version))
	}
	if s.Name != "" && v.ClusterLevel > 0 {
		lines = append(lines, fmt.Sprintf("cluster %s uses feature level %d; this program supports up to level %d", s.Name, s.Level, v.Level))
	}
	if s.LevelSentence != "" {
		lines = append(lines, s.LevelSentence)
	}
	return lines
}
