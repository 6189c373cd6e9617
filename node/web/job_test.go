package web

import (
	"encoding/json"
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestAFailedTaskDoesNotWait(t *testing.T) {
	reply, err := json.Marshal(apitype.List[apitype.WhyView]{Items: []apitype.WhyView{
		{Stage: "segments", Shards: "1", Why: apitype.Dead("exit 33 on pc")},
		{Stage: "segments", Shards: "2", Why: "has no free slot"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	h := site(&fakeAPI{role: "admin", replace: func(path, usual string) string {
		if path == "/v1/jobs/j7k3q9/why" {
			return string(reply)
		}
		return usual
	}})
	_, page := visitPage(t, h, "/jobs/j7k3q9")
	mustContain(t, page, "has no free slot")
	if strings.Contains(page, "exit 33") {
		t.Error("the page says that a failed task waits")
	}
}

func TestAJobCallsTheTimesOfItsMachinesReported(t *testing.T) {
	_, page := visitPage(t, site(hundredMachines()), "/jobs/j7k3q9")
	mustContain(t, page, "Reported run time", "Reported CPU time")
}
