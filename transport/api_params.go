package transport

import (
	"encoding/json"
	"errors"
)

// SubmitBody is the body of POST /v1/jobs for a job with values and without files. It has exactly one of Job, Recipe and From.
type SubmitBody struct {
	Job    json.RawMessage       `json:"job,omitempty"`    // a job file, as a text or as an object
	Recipe string                `json:"recipe,omitempty"` // the name of a recipe
	From   string                `json:"from,omitempty"`   // an earlier job, whose file runs again
	Params map[string]ParamValue `json:"params,omitempty"`
}

// ParamValue is the value of a parameter. In JSON it is a text, a number, true or false.
type ParamValue string

// UnmarshalJSON implements json.Unmarshaler. A number stays as it is written.
func (v *ParamValue) UnmarshalJSON(data []byte) error {
	switch data[0] {
	case '"':
		return json.Unmarshal(data, (*string)(v))
	case '[', '{', 'n':
		return errors.New("a value is a text, a number, true or false")
	}
	*v = ParamValue(data)
	return nil
}
