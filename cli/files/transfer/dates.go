package transfer

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// AddDates writes the dates of the files into specs. Call it after Send. If the cluster cannot store dates yet, AddDates says so and leaves
// them out, so that the jobs are still accepted.
func AddDates(ctx context.Context, c *command.Call, specs ...*task.Spec) {
	specs = slices.DeleteFunc(slices.Clone(specs), func(s *task.Spec) bool { return !s.HasResults() && len(s.AllFiles()) == 0 })
	if len(specs) == 0 {
		return
	}
	v, err := c.API.Read(ctx, apitype.GetStatus)
	if err != nil || v.Broken {
		return // the submit reports what is wrong with the node
	}
	if v.Level < task.FileFacts.Level {
		old := task.Map(v.Oldest(), func(n task.NodeInfo) string { return n.Name })
		c.Report.Note("lanjobs: files may lose their dates, and failed tasks their files, until you upgrade %s.",
			cmp.Or(wording.FirstFew(old, 5, ", "), "all machines"))
		return
	}
	for _, spec := range specs {
		for _, st := range spec.Stages {
			addDates(spec, st.Files)
			if spec.Home.Offer == "" { // otherwise each date is read with its file, when the shard starts
				for _, files := range st.FilesOfItems() {
					addDates(spec, files)
				}
			}
		}
		addDates(spec, spec.Files)
		limited := spec
		if v.Level >= task.LongList.Level {
			limited = spec.WithoutItems()
		}
		if text, _ := json.Marshal(limited); len(text) > task.MaxSpecBytes { // the submit reports a spec that cannot be encoded
			*spec = *spec.WithoutDates()
			c.Report.Note("lanjobs: the files of %s lose their dates, because the job would be larger than %d MiB with them. To keep them, send an archive.", spec.Name, task.MaxSpecBytes>>20)
		}
	}
}

// FitLinks removes the links from a job if the cluster cannot make them yet, and says so.
func FitLinks(c *command.Call, spec *task.Spec, level int) {
	if level >= task.Linking.Level || !task.Linking.Used(spec) {
		return
	}
	for i := range spec.Stages {
		spec.Stages[i].Links = nil
	}
	c.Report.Note("lanjobs: note: the links in node_modules arrive as copies until all machines are upgraded, so its tools may not find their modules.")
}

func addDates(spec *task.Spec, files []task.File) {
	for i, f := range files {
		if info, err := os.Stat(PathOf(spec, f.Name)); err == nil { // a file that was deleted since it was read has no date
			files[i].Modified = task.DateOf(info.ModTime())
		}
	}
}
