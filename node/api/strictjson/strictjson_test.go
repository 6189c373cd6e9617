package strictjson

import (
	"encoding/json"
	"reflect"
	"testing"

	"lanjobs/task"
	"lanjobs/transport"
)

// bodies lists types of request bodies that the API decodes.
var bodies = []any{task.Spec{}, transport.SubmitLine{}, transport.RetryBody{}, transport.PriorityBody{}, transport.QueueBody{}, transport.DrainBody{},
	transport.LabelBody{}, transport.RoleBody{}, transport.TokenBody{}, transport.PairCodeBody{}, transport.PairDecision{}, transport.InitBody{},
	transport.LeaveBody{}, transport.DoctorBody{}, transport.RecoverBody{}}

// Decode does not panic on any input.
func FuzzDecode(f *testing.F) {
	for _, text := range []string{`{"shards":[{"first":1,"last":2}],"all":true}`, ` { "stage" : "\ud83d\ude00" } `, `{"stages":[{"env":[null]}]}`, `{"spec":{"a":[1,{}]}}`, `[1,2`, `"x"`, `7`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, b := range bodies {
			v := reflect.New(reflect.TypeOf(b)).Interface()
			if err := Decode(body, v); err == nil && json.Unmarshal(body, v) != nil {
				t.Errorf("%T is taken, and is no JSON: %q", b, body)
			}
		}
	})
}
