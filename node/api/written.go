package api

import (
	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// errWrittenNeedsOperator refuses a viewer the files that no pattern has chosen. A .netrc may be among them.
var errWrittenNeedsOperator = task.NewProblem(task.ErrNotAllowed, "the parameter written selects files that may have secrets, so it needs the role operator", "")

// writtenFiles returns what the selected tasks without results have written. Unless name is empty, it returns only the files of that name.
func writtenFiles(v *view.View, j *fsm.Job, selected view.Selection, name string) (files []apitype.ResultView) {
	for i, st := range j.Spec.Stages {
		if !selected.HasStage(j, i) {
			continue
		}
		for _, k := range (view.Selection{Stage: st.Name, Shards: selected.Shards}).All(j) {
			sh := j.Shard(i, k)
			written := sh.Written()
			if written == nil {
				continue
			}
			first, entries := len(files), fsm.FilesNamed(written.Files, name)
			for _, f := range task.OnlyFiles(entries) {
				files = append(files, apitype.ResultView{File: f, Stage: st.Name, Shard: k, Fence: written.Fence, NodeName: v.Nodes.NameOf(written.Node),
					ShardFailed: sh.State != task.ShardSucceeded})
			}
			addEmptyFolders(files[first:], entries)
		}
	}
	return files
}
