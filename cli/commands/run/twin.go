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

// maxTwins is how many unfinished jobs of the same name run compares with its own.
const maxTwins = 3

// twinToFollow looks for an equal job that has not ended, as after Ctrl-C, arrow up and Enter. It asks a person whether to follow that
// job, and returns it if so. For a script, and with --yes, it only names the job, because a script may want both.
func twinToFollow(ctx context.Context, c *command.Call, spec *task.Spec) *apitype.SubmitReply {
	if spec.IdempotencyKey != "" {
		return nil
	}
	query := url.Values{"name": {spec.Name}, "state": {"pending,running"}, "limit": {fmt.Sprint(maxTwins)}}
	jobs, err := c.API.Read(ctx, apitype.ListJobs.Where(query))
	if err != nil { // the submit reports what is wrong with the node
		return nil
	}
	shared, all := 0, len(spec.Stages[0].Items)
	i := slices.IndexFunc(jobs.Items, func(j apitype.JobView) bool {
		switch {
		case j.State.Final():
			return false
		case sameSize(&j, spec) && doesTheSame(ctx, c, &j, spec):
			shared = all
			return true
		}
		shared = sharedItems(ctx, c, &j, spec)
		return shared > 0
	})
	if i < 0 {
		return nil
	}
	twin := &jobs.Items[i]
	state := fmt.Sprintf("lanjobs: the same job is still %s as %s (%d/%d done).", twin.State, twin.ID, twin.Work().Succeeded, twin.Work().Total)
	if shared < all {
		state += fmt.Sprintf(" It has %d of these %d items.", shared, all)
	}
	if shared < all || !c.AsksPerson() {
		c.Report.Note("%s This one runs as well. %s", state, report.Typing(report.StopTwin, paste.Command("lanjobs cancel %s", twin.ID)))
		return nil
	}
	answer, err := c.AskBriefly(ctx, state+" Follow it instead of starting another? [Y/n]", "n", "this job runs as well")
	if err == nil && strings.HasPrefix(strings.ToLower(answer), "n") { // after Ctrl-C nothing is submitted
		return nil
	}
	return &apitype.SubmitReply{ID: twin.ID, Name: twin.Name}
}

// sameSize reports whether a job may have as many items as a spec. It saves the leader from hashing long lists that cannot be equal.
func sameSize(j *apitype.JobView, spec *task.Spec) bool {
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

// doesTheSame reports whether a job does what a spec says. It may have been submitted before an upgrade, with the lenient defaults.
func doesTheSame(ctx context.Context, c *command.Call, j *apitype.JobView, spec *task.Spec) bool {
	sum, err := c.API.Read(ctx, apitype.GetJobSum.At(j.ID))
	return err == nil && (sum.Work == spec.WorkSum() || sum.Work == spec.Lenient().WorkSum())
}

// sharedItems counts the items of a spec from which a job makes the same results. The list of a line changes when files arrive, and with
// --skip-existing when results do.
func sharedItems(ctx context.Context, c *command.Call, j *apitype.JobView, spec *task.Spec) (n int) {
	if len(spec.Stages) != 1 || len(j.Stages) != 1 || !spec.HasResults() || !j.HasResults {
		return 0
	}
	theirs, err := c.API.Read(ctx, apitype.GetJobSpec.At(j.ID))
	if err != nil {
		return 0
	}
	if !theirs.IsStrict() {
		spec = spec.Lenient()
	}
	if theirs.WorkSumWithoutList() != spec.WorkSumWithoutList() {
		return 0
	}
	if theirs.Home.Offer != "" && !transfer.IsOfferedFrom(theirs, spec.Dir) {
		return 0
	}
	has := itemsOf(&theirs.Stages[0])
	for item, ours := range itemsOf(&spec.Stages[0]) {
		if files, found := has[item]; found && slices.EqualFunc(files, ours, mayBeSame) {
			n++
		}
	}
	return n
}

func mayBeSame(a, b task.File) bool {
	sumsDiffer := a.Sum != "" && b.Sum != "" && a.Sum != b.Sum
	return a.Name == b.Name && a.Size == b.Size && !sumsDiffer
}

// itemsOf returns the items of a stage, with their files if these are sent.
func itemsOf(st *task.StageSpec) map[string][]task.File {
	items := map[string][]task.File{}
	for position, item := range st.Items {
		items[item] = st.FilesAt(position)
	}
	return items
}
