package jobtext

import (
	"io/fs"
	"strings"
	"testing/fstest"
	"time"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

var beside = jobfile.Options{Dir: "/job", FS: withFiles().FS, Now: time.Date(2026, 11, 29, 19, 0, 0, 0, time.UTC)}

func withFiles(names ...string) jobfile.Options {
	disk := fstest.MapFS{}
	for _, name := range names {
		disk[name] = &fstest.MapFile{Data: []byte("file,n\na/clip.mov,1\nb/clip.mov,1\n")}
	}
	return jobfile.Options{Dir: "/job", FS: func(string) fs.FS { return disk }}
}

// allNotes returns the notes that a user gets, also those of the parser.
func allNotes(job jobfile.Job) []string { return append(job.Notes, Notes(job.Writing)...) }

// said loads a job file, and returns its errors and notes as one text.
func said(text string, o jobfile.Options) (*task.Spec, string) {
	job, diags := jobfile.LoadJob("job.yaml", []byte("name: j\n"+text), o)
	if len(diags) > 0 {
		return nil, jobfile.Render("job.yaml", diags)
	}
	return job.Spec, strings.Join(allNotes(job), "\n")
}
