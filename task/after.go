package task

import (
	"crypto/sha256"
	"encoding/base32"
)

// Follows returns the name of the job after which this one runs, or "".
func (s *Spec) Follows() string {
	if s.Schedule == nil {
		return ""
	}
	return s.Schedule.After
}

// Successful reports whether a job has ended well. A partial job has: it met its success.at_least.
func (s JobState) Successful() bool { return s == JobSucceeded || s == JobPartial }

// JobIDFrom derives a job id from a text, for jobs whose id must be the same wherever it is computed. Apply uses it, so it never changes.
func JobIDFrom(text string) JobID {
	sum := sha256.Sum256([]byte(text))
	return JobID("j" + base32.NewEncoding(JobIDChars).EncodeToString(sum[:5]))
}

// ManualRun begins the name of a scheduled run that a person has triggered.
const ManualRun = "manual "

// WithOtherValues ends the name of such a run if it got values that its schedule did not have then.
const WithOtherValues = " with other values"

// Follower is a schedule that runs after a job, as seen from that job.
type Follower struct {
	Schedule string `json:"schedule"`
	Run      JobID  `json:"run,omitempty"` // the schedule's latest run for this job, if it is still stored
	Note     string `json:"note"`          // what became of the run, or when it starts
}
