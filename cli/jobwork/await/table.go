package await

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/files/remake"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/node/web"
	"lanjobs/node/web/itemtable"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// ReadTable reads the table of a job, for the stage and the shards that ref selects. nodeStays is as in Outcome. Close the table afterwards.
func ReadTable(ctx context.Context, c *command.Call, job *apitype.JobView, ref task.Ref, nodeStays bool) (*itemtable.Table, error) {
	q := web.TableQuery{Job: job, Stages: []string{ref.Stage}, Shards: ref.Shards}
	if ref.Stage == "" {
		q.Stages = listStages(job)
		noteStage(c, job, q.Stages, nodeStays)
	}
	reader := &web.ItemReader{
		ForPrograms: true,
		List: func(ctx context.Context, e apitype.Endpoint[apitype.None, apitype.ItemList]) (*apitype.ItemList, error) {
			return c.API.Read(ctx, e)
		},
		Get:   follow.Getter(c.API),
		Clock: c.API.Clock,
	}
	return reader.Table(ctx, q)
}

// listStages returns the stages that have the rows of a job: the last one with several items, or else the last that is no cleanup. The
// dashboard opens the stage that runs or has failed instead, which would give a script other columns from one run to the next.
func listStages(job *apitype.JobView) []string {
	if job.Video != nil && job.Video.Videos > 1 {
		return job.Video.Stages
	}
	var lastList, lastWork string
	for _, st := range job.Stages {
		if st.Cleanup {
			continue
		}
		lastWork = st.Name
		if st.Work().Total > 1 {
			lastList = st.Name
		}
	}
	return []string{cmp.Or(lastList, lastWork, job.Stages[0].Name)}
}

// noteStage says which of several stages a table has.
func noteStage(c *command.Call, job *apitype.JobView, chosen []string, nodeStays bool) {
	if len(job.Stages) == 1 || len(chosen) > 1 {
		return
	}
	others := task.Map(job.Stages, func(st apitype.StageView) string { return st.Name })
	others = slices.DeleteFunc(others, func(name string) bool { return name == chosen[0] })
	text := fmt.Sprintf("lanjobs: note: the table has the stage %s, but not %s.", chosen[0], strings.Join(others, ", "))
	if nodeStays {
		text += " " + report.Typing(report.OtherTable, paste.Command("lanjobs show %s -o csv", string(job.ID)+"/"+others[0])).String()
	}
	c.Report.Note("%s", text)
}

// WriteTable writes a table as CSV, and says on standard error what it lacks.
func WriteTable(c *command.Call, out io.Writer, table *itemtable.Table) error {
	if err := table.WriteCSV(out); err != nil {
		return err
	}
	for _, warning := range table.Warnings() {
		c.Report.Warn("lanjobs: note: %s", warning)
	}
	return nil
}

// Incomplete returns an error if a table lacks values that its tasks have given, or else nil.
func Incomplete(table *itemtable.Table) error {
	if !table.LacksValues() {
		return nil
	}
	return &exit.Error{Code: exit.Bad, Detail: incompleteTable}
}

const incompleteTable = "the table is incomplete. Its column note says what each row lacks."

// IncompleteWithRetry is like Incomplete, but suggests a retry of the tasks whose output is lost. ref has selected the table's rows.
func IncompleteWithRetry(ctx context.Context, c *command.Call, job task.JobID, ref task.Ref, table *itemtable.Table) error {
	if !table.LacksValues() || len(table.Lost.Shards) == 0 {
		return Incomplete(table)
	}
	retry := remake.Retry{Job: job, Stage: table.Lost.Stage, Lost: table.Lost.Shards, Selected: ref.Shards}
	return &exit.Error{Code: exit.Bad, Detail: incompleteTable, Hint: retry.Hint(ctx, c.API)}
}
