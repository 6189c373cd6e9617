package task

import (
	"crypto/sha256"
	"encoding/base32"
)

// Schedule says when a job runs. Exactly one of Cron, Every, At and After is set. Package task/policy/schedule validates it and computes the run times.
type Schedule struct {
	Cron         string  `json:"cron,omitempty"` // five fields, or a word such as @daily
	Every        Millis  `json:"every,omitempty"`
	At           string  `json:"at,omitempty"`            // RFC 3339, or a local date and time in Timezone
	Timezone     string  `json:"timezone"`                // an IANA name such as Europe/Berlin
	Overlap      Overlap `json:"overlap"`                 // what to do if the previous run is still going
	Missed       Missed  `json:"missed"`                  // what to do about runs that could not start on time
	MissedWithin Millis  `json:"missed_within,omitempty"` // a missed run is dropped once it is this late; 0 means no limit
	MissedMax    int     `json:"missed_max,omitempty"`    // how many missed runs MissedAll starts; 0 means schedule.MaxMissed
	Jitter       Millis  `json:"jitter,omitempty"`
	Paused       bool    `json:"paused,omitempty"`
	After        string  `json:"after,omitempty"` // a job name: each success of such a job starts a run
}

// Overlap says what to do when a scheduled run is due while the previous run is still going.
type Overlap string

// The values of Overlap.
const (
	OverlapSkip    Overlap = "skip"
	OverlapQueue   Overlap = "queue"   // the new run waits; at most one run waits at a time
	OverlapReplace Overlap = "replace" // the previous run is cancelled
	OverlapAllow   Overlap = "allow"
)

// Missed says what to do about scheduled runs that could not start on time.
type Missed string

// The values of Missed.
const (
	MissedSkip Missed = "skip"
	MissedOnce Missed = "once" // only the latest missed run is started
	MissedAll  Missed = "all"  // all missed runs are started, up to Schedule.MissedMax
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

// Run is one future run of a schedule.
type Run struct {
	Schedule string
	Due      Moment
}
