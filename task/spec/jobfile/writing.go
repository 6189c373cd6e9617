package jobfile

import (
	"io/fs"
	"slices"
	"time"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
)

// Writing has the facts about the text of a valid job file from which cli/guess/jobtext guesses what its author has meant.
type Writing struct {
	Spec        *task.Spec // begins with the stages of the file, in the file's order
	Stages      []StageWriting
	Variables   []WrittenVariable
	Folder      fs.FS          // the job's folder; nil if it cannot be read
	UnnamedZone *time.Location // Options.Zone, unless the schedule names a time zone
	Now         time.Time
}

// StageWriting says how a stage is written.
type StageWriting struct {
	HasItems, HasFiles, HasLines bool   // which key of shards gives the list
	Lines                        string // the value of shards.lines
	Run, Setup                   WrittenScript
}

// WrittenScript is the value of the key run or setup.
type WrittenScript struct {
	Key       string
	Node      *yaml.Node // nil if the stage has no such script
	FirstLine string     // the whole line of the file in which it begins
	IsSet     bool       // it comes from --set
}

// WrittenVariable is an entry of env, with the number and the text of its line.
type WrittenVariable struct {
	task.KV
	Line int
	Text string
}

func writingOf(found *diagnostics, spec task.Spec, f *file, folder *jobFolder, o *Options) Writing {
	w := Writing{Spec: &spec, Now: o.Now}
	if folder.readable() {
		w.Folder = folder.files()
	}
	if found.places["schedule.timezone"] == nil {
		w.UnnamedZone = o.Zone
	}
	for _, s := range f.stages {
		stage := StageWriting{Run: writtenScript(found, s, "run"), Setup: writtenScript(found, s, "setup")}
		_, stage.HasItems = s.values["shards.items"]
		_, stage.HasFiles = s.values["shards.files"]
		stage.Lines, stage.HasLines = s.values["shards.lines"].(string)
		w.Stages = append(w.Stages, stage)
	}
	for _, s := range slices.Compact(append([]*scope{f.top}, f.stages...)) {
		list, _ := s.values["env"].([]task.KV)
		for _, kv := range list {
			if key := found.places[join(s.path, "env."+kv.Name)]; key != nil {
				w.Variables = append(w.Variables, WrittenVariable{KV: kv, Line: key.Line, Text: found.line(key.Line)})
			}
		}
	}
	return w
}

func writtenScript(found *diagnostics, s *scope, key string) WrittenScript {
	n := found.places[found.places.owner(s, key)]
	if n == nil {
		return WrittenScript{Key: key}
	}
	return WrittenScript{Key: key, Node: n, FirstLine: found.line(n.Line), IsSet: found.isSet(n)}
}
