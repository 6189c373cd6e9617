package machines

import (
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestStatusOfANodeWithoutAClusterSaysThatItIsStarting(t *testing.T) {
	line := statusLine(&apitype.ClusterView{Health: apitype.NoLeader, Starting: true}, "still starting", true)
	if !strings.Contains(line, "still starting") {
		t.Error(line)
	}
}
