package transport

import (
	"net/http"

	"lanjobs/task/text/paste"
)

// HeaderMarks asks for a response in which the commands keep their marks (task/text/paste). Only lanjobs itself sends it, so scripts and
// older versions get plain text.
const HeaderMarks = "Lanjobs-Marks"

// The values of HeaderMarks.
const (
	MarksInErrors   = "errors"
	MarksEverywhere = "all"
)

// AsAsked returns the JSON of a response, with marks only if the request has asked for them.
func AsAsked(r *http.Request, status int, body []byte) []byte {
	asked := r.Header.Get(HeaderMarks)
	isError := status >= http.StatusBadRequest
	if asked == MarksEverywhere || asked == MarksInErrors && isError {
		return body
	}
	return paste.PlainJSON(body)
}
