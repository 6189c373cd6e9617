package jobs

import (
	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// The API says "dead", which scripts look for, and its stored sentences say "shard". A person at a terminal reads "failed" and "task".

// explanation returns a sentence of the API for standard output.
func explanation(c *command.Call, sentence string) string {
	if c.Screen.CalmOut() {
		return apitype.ForPeople(sentence)
	}
	return sentence
}

// reasonText returns the reason of a job for standard output. Unless the job has failed, that may be the text of cancel --reason.
func reasonText(c *command.Call, j *apitype.JobView) string {
	if j.State == task.JobFailed {
		return explanation(c, j.Reason)
	}
	return j.Reason
}

// shardWhy returns the reason for the state of a shard for standard output.
func shardWhy(c *command.Call, s *apitype.ShardView) string {
	if c.Screen.CalmOut() {
		return s.WhyForPeople()
	}
	return s.Why
}

// noteText returns the note of a job for standard output, or another sentence that stands in its place.
func noteText(c *command.Call, j *apitype.JobView, note string) string {
	if note == j.Note {
		note = j.NoteWith(wording.Count(j.Shards.Failed, "failed task"))
	}
	return explanation(c, note)
}

// waitsCalmly reports whether a person watches a command wait. The closing line then tells the outcome, so no line need say that it begins.
func waitsCalmly(c *command.Call) bool {
	return c.Opt.Wait && c.Screen.CalmOut() && c.Report.LimitsHints()
}

// hasAnnouncedRerun reports whether the note of sayNamed has already said what runs again now.
func hasAnnouncedRerun(c *command.Call, accepted *acceptedRetry) bool {
	return waitsCalmly(c) && accepted.preview.Discarded != nil && accepted.job.WaitsFor == ""
}
