package leader

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

func TestCheckpointIsLoweredToTheLevelOfTheCluster(t *testing.T) {
	for _, level := range []int{task.Checkpointing.Level, task.WholeCheckpoints.Level} {
		s := fsm.New()
		s.ApplyEntry(1, &fsm.Entry{Commands: []fsm.Command{&fsm.RegisterNode{Info: task.NodeInfo{ID: "a", Name: "a", Slots: 1, Level: level}, Incarnation: 1}}})
		q := &transport.CheckpointRequest{
			Files:   &task.CheckpointFiles{Links: []task.CheckpointLink{{Name: "latest", Text: "model"}}},
			Unsaved: task.Unsaved{Kind: task.UnsavedJournal, File: "db-wal"},
		}
		lowerCheckpoint(q, &s.Nodes)
		if needs := fsm.NeedOf((*fsm.Checkpoint)(q)).Level; needs != level || q.Unsaved.Kind == 0 {
			t.Errorf("at level %d, the checkpoint needs level %d and warns of %+v", level, needs, q.Unsaved)
		}
	}
}

func TestAbsoluteLinkIsNeverLowered(t *testing.T) {
	for _, level := range []int{task.Checkpointing.Level, task.WholeCheckpoints.Level} {
		s := fsm.New()
		s.ApplyEntry(1, &fsm.Entry{Commands: []fsm.Command{&fsm.RegisterNode{Info: task.NodeInfo{ID: "a", Name: "a", Slots: 1, Level: level}, Incarnation: 1}}})
		q := &transport.CheckpointRequest{Files: &task.CheckpointFiles{Links: []task.CheckpointLink{{Name: "latest", Text: "model", Base: task.LinkFromDir}}}}
		lowerCheckpoint(q, &s.Nodes)
		if s.Nodes.Unsupported(fsm.NeedOf((*fsm.Checkpoint)(q))) == nil {
			t.Errorf("level %d accepts the checkpoint with the links %+v", level, q.Files.Links)
		}
	}
}

func TestSaveAtAStopIsStoredBelowLevel13(t *testing.T) {
	level := task.AutoSaving.Level
	s := fsm.New()
	s.ApplyEntry(1, &fsm.Entry{Commands: []fsm.Command{&fsm.RegisterNode{Info: task.NodeInfo{ID: "a", Name: "a", Slots: 1, Level: level}, Incarnation: 1}}})
	q := &transport.CheckpointRequest{AfterStop: true, Files: &task.CheckpointFiles{Open: []string{"log"}, Revived: []task.RevivedFile{{Name: "log"}}}}
	lowerCheckpoint(q, &s.Nodes)
	report := &fsm.Report{Ended: []task.Report{{Deleted: []task.DeletedFile{{Name: "log"}}}}}
	lowerReports(report.Ended, level)
	for _, c := range []fsm.Command{(*fsm.Checkpoint)(q), report} {
		if needs := fsm.NeedOf(c).Level; needs > level {
			t.Errorf("%T needs level %d", c, needs)
		}
	}
}
