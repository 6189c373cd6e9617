package apitype

import "lanjobs/task"

// TiedJob is an unfinished job that must end with its caller, the lanjobs run --attach that has submitted it.
type TiedJob struct {
	ID         task.JobID     `json:"id"`
	Name       string         `json:"name"`
	Caller     task.RequestID `json:"caller"` // the request id of the submit
	Workdir    string         `json:"workdir,omitempty"`
	Cancelling bool           `json:"cancelling,omitempty"`
	Silent     bool           `json:"silent,omitempty"` // its task runs on a machine that does not answer
}
