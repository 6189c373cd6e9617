package web

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/wording"
)

// shardName is what a page calls a shard. People think of broken.mov, and commands want main/2.
type shardName struct {
	Item string // what the shard works on, or "" if it has only a number
	Ref  string // STAGE/N
}

// String returns the item, or else the number.
func (n shardName) String() string {
	if number, isOnlyStage := strings.CutPrefix(n.Ref, onlyStage+"/"); isOnlyStage {
		return cmp.Or(n.Item, taskNumbers(onlyStage, number))
	}
	return cmp.Or(n.Item, n.Ref)
}

// maxItem is how many characters of an item a list shows.
const maxItem = 60

func nameOf(s *apitype.ShardView) shardName {
	shown := *s
	shown.Item = itemText(s.Item)
	return shardName{Item: cmp.Or(shown.Subject(maxItem), clip.Middle(s.PinnedName, maxItem)), Ref: s.Ref()}
}

// noteBelow returns the note of a shard in a table, or "as above" if it waits for the same reason as the shard in the row above.
func noteBelow(above string, s *apitype.ShardView) string {
	waits := s.State == task.ShardPending.String() || s.State == "waiting"
	if note := shardNote(s); !waits || note == "" || note != above {
		return note
	}
	return "as above"
}

// shardNote says how far a shard is, why it waits, or what went wrong. The text is cut to fit a table.
func shardNote(s *apitype.ShardView) string {
	shown := *s
	shown.Why = whyText(s)
	shown.Last = apitype.NameSignal(s.Last)
	return clip.End(wholeNote(&shown), 140)
}

// whyText returns the reason for the state of a shard, without the API's word for one that has failed. The state stands beside it.
func whyText(s *apitype.ShardView) string {
	if s.Why == "" {
		return ""
	}
	why := s.WhyForPeople()
	if s.State == task.ShardFailed.String() {
		why = s.Failure()
	}
	return strings.Replace(why, s.Last, apitype.NameSignal(s.Last), 1)
}

// wholeNote says in a table what the other columns do not: how far a shard is, why it waits, or what went wrong.
func wholeNote(s *apitype.ShardView) string {
	attempt, why := "", cmp.Or(s.Why, s.Last)
	if s.Attempt > 1 && s.State != task.ShardFailed.String() { // the reason of a failed shard counts its attempts
		attempt = "attempt " + strconv.Itoa(s.Attempt)
	}
	switch n := len(s.History); {
	case s.State == task.ShardSucceeded.String() && n > 0 && s.History[n-1].ExitCode != nil && *s.History[n-1].ExitCode == 0:
		why = ""
	case s.Batch != nil && s.Batch.DoneIn != nil:
		why = fmt.Sprintf("done by %s/%d, which has the output", s.Stage, *s.Batch.DoneIn)
	case s.Skipped != "":
		why = "done by job " + string(s.Skipped)
	case s.State == task.ShardRunning.String() && s.Why == "" && s.Last != "":
		why = "before: " + s.Last
	}
	return wording.JoinFacts(s.Headway(), attempt, why)
}

// shardRef identifies a shard in the pages' terms.
type shardRef struct {
	job   task.JobID
	stage string
	shard int
}

func shardLink(job task.JobID, stage string, shard int) string {
	return "/jobs/" + string(job) + "/" + url.PathEscape(stage) + "/" + strconv.Itoa(shard)
}

// maxLookUps limits for how many stages one list asks for the items of shards.
const maxLookUps = 20

// lookUp fetches shards, with one request for each stage. It leaves out those that it cannot get, for example of a deleted job.
func (v *visit) lookUp(refs []shardRef) map[shardRef]*apitype.ShardView {
	var stages []shardRef
	numbers, found := map[shardRef][]string{}, map[shardRef]*apitype.ShardView{}
	for _, ref := range refs {
		stage := shardRef{job: ref.job, stage: ref.stage}
		if numbers[stage] == nil {
			stages = append(stages, stage)
		}
		numbers[stage] = append(numbers[stage], strconv.Itoa(ref.shard))
	}
	for _, stage := range first(stages, maxLookUps) {
		query := url.Values{"stage": {stage.stage}, "shards": {strings.Join(numbers[stage], ",")}, "limit": {strconv.Itoa(len(numbers[stage]))}}
		if list, ok := v.try(apitype.ListShards.At(stage.job).Where(query)); ok {
			for _, s := range list.Items {
				found[shardRef{stage.job, s.Stage, s.Shard}] = &s
			}
		}
	}
	return found
}

// names returns the name of each given shard.
func (v *visit) names(refs []shardRef) []shardName {
	found := v.lookUp(refs)
	return task.Map(refs, func(r shardRef) shardName {
		return nameOf(cmp.Or(found[r], &apitype.ShardView{Stage: r.stage, Shard: r.shard}))
	})
}

// shardSet is some shards of a stage, with their numbers as the API writes them: 3,7-9.
type shardSet struct {
	job            task.JobID
	stage, numbers string
}

// itemsOf names each set by its first item: "a.mov and 3 more". It returns "" for a set without items, and for batches, whose items change.
func (v *visit) itemsOf(sets []shardSet) []string {
	refs, counts := make([]shardRef, len(sets)), make([]int, len(sets))
	for i, set := range sets {
		ranges, _ := task.ParseRanges(set.numbers) // a list that was cut stays without a name
		for _, r := range slices.Backward(ranges) {
			refs[i], counts[i] = shardRef{set.job, set.stage, r.First}, counts[i]+r.Last-r.First+1
		}
	}
	known, _ := partition(refs, func(r shardRef) bool { return r.job != "" })
	found, items := v.lookUp(known), make([]string, len(sets))
	for i, ref := range refs {
		if s := found[ref]; s != nil && s.Item != "" && s.Batch == nil {
			items[i] = nameOf(s).Item
			if counts[i] > 1 {
				items[i] += fmt.Sprintf(" and %d more", counts[i]-1)
			}
		}
	}
	return items
}

// grid is a stage as rows of squares.
type grid struct {
	Stage   string
	Squares []square
	Each    int64
}

type square struct {
	Class, Title string
	Shard        int
}

// gridOf gets the grid of a stage. It returns nil if the leader is too old to have one.
func gridOf(v *visit, job task.JobID, stage string) *grid {
	g, ok := v.try(apitype.GetGrid.At(job, stage))
	if !ok {
		return nil
	}
	return &grid{Stage: stage, Each: g.Each, Squares: task.Map(g.Cells, func(c apitype.GridCell) square {
		s := square{Shard: c.Shard, Title: clip.Middle(nameOf(&apitype.ShardView{Stage: stage, Shard: c.Shard, Item: c.Item, Range: c.Range}).String(), 28)}
		switch {
		case c.Failed > 0:
			s.Class = "bad"
		case c.Active > 0:
			s.Class = "busy"
		case c.Succeeded == c.Total:
			s.Class = "good"
		case c.Succeeded > 0:
			s.Class = "some"
		case c.State == task.ShardCancelled.String():
			s.Class = "off"
		}
		if c.Total > 1 {
			s.Title = fmt.Sprintf("%s: %d of %d done", s.Title, c.Succeeded, c.Total)
		} else if c.NodeName != "" {
			s.Title += " on " + c.NodeName
		}
		return s
	})}
}
