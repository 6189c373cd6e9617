package jobs

import (
	"fmt"
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestShardRowNamesMachineAndReason(t *testing.T) {
	for _, v := range []apitype.ShardView{
		{State: "cancelled", PinnedName: "pc", Why: "the reason"},
		{State: "running", NodeName: "pc", Progress: "30%", Why: "the reason"},
	} {
		row := shardRow(v)
		if last := fmt.Sprint(row[len(row)-1]); row[1] != "pc" || !strings.Contains(last, v.Why) || !strings.Contains(last, v.Progress) {
			t.Errorf("%+v: %v", v, row)
		}
	}
}
