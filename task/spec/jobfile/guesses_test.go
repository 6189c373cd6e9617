package jobfile_test

import (
	"lanjobs/cli/guess/jobtext"
	"lanjobs/task/spec/jobfile"
)

func init() { jobfile.GuessNotes = jobtext.Notes }
