package leader

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/transport"
)

func TestExtraAttemptGetsTheEarlierOutputAndFiles(t *testing.T) {
	lead(t, func(o *office) {
		st := task.StageSpec{Name: "main", Shards: 1, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(task.Minute), Retry: task.DefaultRetry()}
		st.CheckpointFiles = []string{"state"}
		st.CheckpointEvery = task.Minute
		st.Retry.Attempts = 2
		st.Retry.Initial = 0
		o.submitStage(st)
		a := o.poll(1).Assignments[0]
		for i, digit := range []string{"1", "2"} {
			set := &task.CheckpointFiles{Files: []task.File{{Name: "state", Size: 1, Sum: task.Sum(strings.Repeat(digit, 64))}}}
			save := &transport.CheckpointRequest{Ref: a.Ref(), Fence: a.Fence, Seq: uint64(i + 1), Output: []byte(digit), Files: set, AfterStop: i > 0}
			o.call("b", transport.MethodCheckpoint, save, &transport.Ack{})
		}
		failure := task.Outcome{End: task.EndExited, ExitCode: 1}
		var starts []string
		for _, outcome := range []task.Outcome{{End: task.EndDrained}, failure, failure} {
			reports := []task.Report{{Job: a.Job, Fence: a.Fence, Outcome: outcome}}
			o.call("b", transport.MethodReport, &transport.ReportRequest{Incarnation: 1, Reports: reports}, &transport.ReportReply{})
			a = o.poll(1).Assignments[0]
			var inputs transport.FileInputsReply
			o.call("b", transport.MethodFileInputs, &transport.FileInputsRequest{Ref: a.Ref(), Fence: a.Fence}, &inputs)
			starts = append(starts, string(a.Checkpoint.Output)+string(inputs.Checkpoint.Files[0].Sum[:1]))
		}
		if got := strings.Join(starts, " "); got != "22 22 11" {
			t.Errorf("the attempts got the outputs and files %s", got)
		}
	})
}
