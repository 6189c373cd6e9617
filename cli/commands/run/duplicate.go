package run

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// maxDuplicateCandidates limits how many unfinished jobs of the same name are compared with a new job.
const maxDuplicateCandidates = 3

// duplicateToFollow looks for an unfinished job that is identical to spec, as after Ctrl-C, arrow up and Enter. It returns that job if the
// user chooses to follow it, and otherwise nil. In a script or with --yes it only prints a note, because both jobs may be wanted. If a job
// has only some of the items, it also prints only a note. A spec with an idempotency key is not checked.
func duplicateToFollow(ctx context.Context, c *command.Call, spec *task.Spec) *apitype.SubmitReply {
	if spec.IdempotencyKey != "" {
		return nil
	}
	query := url.Values{"name": {spec.Name}, "state": {"pending,running"}, "limit": {fmt.Sprint(maxDuplicateCandidates)}}
	jobs, err := c.API.Read(ctx, apitype.ListJobs.Where(query))
	if err != nil { // the submit reports what is wrong with the node
		return nil
	}
	shared, all := 0, len(spec.Stages[0].Items)
	i := slices.IndexFunc(jobs.Items, func(j apitype.JobView) bool {
		switch {
		case j.State.Final():
			return false
		case mayHaveSameSize(&j, spec) && hasSameWork(ctx, c, &j, spec):
			shared = all
			return true
		}
		shared = countDuplicatedItems(ctx, c, &j, spec)
		return shared > 0
	})
	if i < 0 {
		return nil
	}
	duplicate := &jobs.Items[i]
	state := fmt.Sprintf("lanjobs: the same job is still %s as %s (%d/%d done).", duplicate.State, duplicate.ID, duplicate.Work().Succeeded, duplicate.Work().Total)
	if shared < all {
		state += fmt.Sprintf(" It has %d of these %d items.", shared, all)
	}
	if shared < all || !c.AsksPerson() {
		c.Report.Note("%s This one runs as well. %s", state, report.Typing(report.StopTwin, paste.Command("lanjobs cancel %s", duplicate.ID)))
		return nil
	}
	answer, err := c.AskBriefly(ctx, state+" Follow it instead of starting another? [Y/n]", "n", "this job runs as well")
	if err == nil && strings.HasPrefix(strings.ToLower(answer), "n") { // after Ctrl-C nothing is submitted
		return nil
	}
	return &apitype.SubmitReply{ID: duplicate.ID, Name: duplicate.Name}
}

// mayHaveSameSize reports whether j may have as many items as spec. This cheap check saves the leader from hashing long lists that cannot
// be equal.
func mayHaveSameSize(j *apitype.JobView, spec *task.Spec) bool {
	if len(j.Stages) != len(spec.Stages) {
		return false
	}
	for i := range spec.Stages {
		st := &spec.Stages[i]
		fixed := st.Shards > 0 && st.Range == nil
		if fixed && j.Stages[i].Work().Total != max(st.Shards, len(st.Items)) {
			return false
		}
	}
	return true
}

// hasSameWork asks the node whether j has the same work hash as spec, and returns false if that fails.
func hasSameWork(ctx context.Context, c *command.Call, j *apitype.JobView, spec *task.Spec) bool {
	sum, err := c.API.Read(ctx, apitype.GetJobSum.At(j.ID))
	return err == nil && sum.Work == spec.WorkSum()
}

// countDuplicatedItems counts the items of spec that j also processes, with the same work and files. This finds a duplicate whose list
// differs because files or results have arrived since. It fetches j's spec, and returns 0 if that fails or either job has several stages or
// no results.
func countDuplicatedItems(ctx context.Context, c *command.Call, j *apitype.JobView, spec *task.Spec) (n int) {
	if len(spec.Stages) != 1 || len(j.Stages) != 1 || !spec.HasResults() || !j.HasResults {
		return 0
	}
	theirs, err := c.API.Read(ctx, apitype.GetJobSpec.At(j.ID))
	if err != nil {
		return 0
	}
	if theirs.WorkSumWithoutList() != spec.WorkSumWithoutList() {
		return 0
	}
	if theirs.Home.Offer != "" && !transfer.IsOfferedFrom(theirs, spec.Dir) {
		return 0
	}
	has := filesByItem(&theirs.Stages[0])
	for item, ours := range filesByItem(&spec.Stages[0]) {
		if files, found := has[item]; found && slices.EqualFunc(files, ours, mayBeSameFile) {
			n++
		}
	}
	return n
}

// mayBeSameFile compares name and size, and the checksums if both are known.
func mayBeSameFile(a, b task.File) bool {
	sumsDiffer := a.Sum != "" && b.Sum != "" && a.Sum != b.Sum
	return a.Name == b.Name && a.Size == b.Size && !sumsDiffer
}

// filesByItem maps each item of a stage to the files that are sent with it, if any.
func filesByItem(st *task.StageSpec) map[string][]task.File {
	items := map[string][]task.File{}
	for position, item := range st.Items {
		items[item] = st.FilesAt(position)
	}
	return items
}
