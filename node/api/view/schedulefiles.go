package view

import (
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// ScheduleFiles are the input files of a schedule that machines store, and that the ledger and its backups only name.
type ScheduleFiles struct {
	Schedule string
	Files    []task.File
}

// FilesAwayFromHome returns the files of the schedules whose home is not online. Only the machines know whether they have copies.
func (v *View) FilesAwayFromHome() (away []ScheduleFiles) {
	for _, s := range v.Schedules.All() {
		home := v.Nodes.Get(s.Spec.Home.Node)
		if s.Spec.Home.Node == "" || home != nil && v.isPresent(home) {
			continue
		}
		files := s.Spec.StoredFiles()
		if len(files) > 0 && v.ScheduleView(s, 0).State != ScheduleOver {
			away = append(away, ScheduleFiles{s.Name, files})
		}
	}
	return away
}

// isPresent reports whether a machine is known to answer. After a restore, the ledger calls the lost machines online for a minute.
func (v *View) isPresent(n *fsm.Node) bool {
	_, heard := v.seen(n.Info.ID)
	isUnheard := v.leads && !heard
	return n.Online && !v.away(n) && !isUnheard
}

// OnlineMembers returns how many members are known to answer.
func (v *View) OnlineMembers() (count int) {
	for _, n := range v.Nodes.Members() {
		if v.isPresent(n) {
			count++
		}
	}
	return count
}

// Notice says that no machine which is online has these files.
func (f ScheduleFiles) Notice() string {
	names := task.Map(f.Files, func(file task.File) string { return task.ShowFile(file.Name) })
	return fmt.Sprintf("The schedule %s cannot run: no machine that is online has %s. If none comes back, submit its job file again, beside its files. To print it: %s",
		f.Schedule, wording.FirstFew(names, MaxNamed, ", "), paste.Command("lanjobs schedule show %s --file", f.Schedule))
}
