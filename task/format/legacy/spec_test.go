package legacy

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// judged is how version 0.0.1 decided about an exit code.
func judged(code int, permanent, elsewhere []int) task.ExitMeaning {
	switch {
	case code == 0:
		return task.ExitOK
	case slices.Contains(permanent, code):
		return task.ExitFail
	case slices.Contains(elsewhere, code):
		return task.ExitElsewhere
	case code == task.TempFail:
		return task.ExitLater
	}
	return task.ExitRetry
}

func TestExitCodesKeepTheirMeaning(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	codes := func() (out []int) {
		for range r.IntN(40) {
			out = append(out, 1+r.IntN(130))
		}
		return out
	}
	for range 500 {
		permanent, elsewhere := codes(), codes()
		rules := ExitCodes(permanent, elsewhere)
		for code := range 140 {
			if got, want := rules.Meaning(code), judged(code, permanent, elsewhere); got != want && code != task.DataError {
				t.Fatalf("with %v and %v, %d means %s instead of %s", permanent, elsewhere, code, got, want)
			}
		}
	}
}

func todayOf(t *testing.T, text string) (*task.Spec, string) {
	t.Helper()
	var s Spec
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		t.Fatal(err)
	}
	return s.Today()
}

// A program may have kept a spec that 0.13.0 has printed, and submit it again.
func TestSpecWithBothKindsOfFieldsCanBeSubmittedAgain(t *testing.T) {
	spec := &task.Spec{Name: "a", KeyWindow: task.Day, Schedule: &task.Schedule{Every: task.Day, Missed: task.MissedAll},
		Stages: []task.StageSpec{{Name: "main", Retry: task.RetryPolicy{ExitCodes: task.ExitCodes{{From: 3, To: 3, Means: task.ExitFail}}}}}}
	const shown = `{"name":"a","key_window":86400000,"idempotency_window":86400000,
		"schedule":{"every":86400000,"missed":"all","misfire":"run_all","misfire_grace":31622400000,"run_all_max":100},
		"stages":[{"name":"main","retry":{"exit_codes":[{"from":3,"to":3,"means":"fail"}],"permanent_on":[3,64,65,66,78],"elsewhere_on":[69,77,126,127]}}]}`
	if again, note := todayOf(t, shown); !reflect.DeepEqual(again, spec) || note != "" {
		t.Errorf("%s\nbecame %+v, %q", shown, again, note)
	}
	for _, edit := range [][2]string{{`"missed":"all"`, `"missed":"skip"`}, {`"misfire":"run_all"`, `"misfire":"skip"`}} {
		again, note := todayOf(t, strings.Replace(shown, edit[0], edit[1], 1))
		if wins := strings.Contains(edit[1], "missed"); (again.Schedule.Missed == task.MissedSkip) != wins || !strings.Contains(note, "missed instead of misfire") {
			t.Errorf("with %s: %+v, %q", edit[1], again.Schedule, note)
		}
	}
}

func TestSpecWithoutFormerFieldsStaysAsItIs(t *testing.T) {
	if spec, note := todayOf(t, `{"name": "a", "stages": [{"name": "main"}]}`); spec.Stages[0].Retry.ExitCodes != nil || note != "" {
		t.Errorf("%+v, %q", spec, note)
	}
}
