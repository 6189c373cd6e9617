package follow

import (
	"encoding/json"
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestRecordNamesTheDoubtAfterAStop(t *testing.T) {
	for _, stopped := range []string{"drain", ""} {
		rec := &recording{end: &apitype.OutputRecord{State: "succeeded"}}
		line, err := json.Marshal(recordOf("j1", &apitype.ShardView{Stopped: stopped}, rec))
		if err != nil || strings.Contains(string(line), `"finished_after_stop":"`+stopped+`"`) != (stopped != "") {
			t.Errorf("after %q: %s: %v", stopped, line, err)
		}
	}
}
