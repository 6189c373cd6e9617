package transfer

import (
	"cmp"
	"context"
	"path/filepath"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/folder"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/apitype"
	"lanjobs/task/replaced"
)

// Sources is a Gate that compares the input files of a job with what was sent. It names an item that has changed, and lets no result destroy
// content that the job never got.
type Sources struct {
	call   *command.Call
	spec   *task.Spec
	into   string
	inputs map[string][]string  // names, by their last part in lower case
	files  map[string]task.File // by name
	seen   map[string]bool      // the items that Choose has compared
	kept   int                  // the inputs that Admit has moved to replaced.DirName
	// byStamp says what the stamp of an input shows about the time since the shard of a result got it.
	byStamp func(ctx context.Context, name string, now folder.Stamp, v apitype.ResultView) change
}

// change says whether an input still has the content that a job got.
type change int

const (
	unchanged change = iota
	touched          // it may have been edited, but chmod, a new link or a copy looks the same
	changed
)

// WatchSources notes how the inputs of a job are now. Call it before Send.
func WatchSources(c *command.Call, spec *task.Spec, into string) *Sources {
	before := map[string]folder.Stamp{}
	if spec.HasResults() {
		for _, f := range spec.AllFiles() {
			before[f.Name], _ = folder.StampOf(PathOf(spec, f.Name)) // Send reports a missing file
		}
	}
	byStamp := func(_ context.Context, name string, now folder.Stamp, _ apitype.ResultView) change {
		switch {
		case now == before[name]:
			return unchanged
		case now.Same(before[name]):
			return touched
		}
		return changed
	}
	return &Sources{call: c, spec: spec, into: into, byStamp: byStamp}
}

// SourcesOf returns the Gate for a job that an earlier command has submitted, or nil if the user may not see its files. The cluster does not
// store which content a shard has read, so the dates of a file are compared with the submit. retried is when this command retried
// the job, or zero.
func SourcesOf(ctx context.Context, c *command.Call, job task.JobID, into string, retried time.Time) (Gate, error) {
	asked := c.Clock.Wall()
	j, err := c.API.Read(ctx, apitype.GetJob.At(job))
	if err != nil {
		return nil, err
	}
	submitted, age := j.Submitted, time.Duration(j.AgeSeconds*float64(time.Second))
	if answered, now := submitted.Add(age), c.Clock.Wall(); answered.Before(asked) || answered.After(now) { // the leader's clock differs
		submitted = now.Add(-age)
	}
	spec, err := c.API.Read(ctx, apitype.GetJobSpec.At(job))
	if isRefusal(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	spec.Dir = into
	s, isHome := &Sources{call: c, spec: spec, into: into}, IsOfferedFrom(spec, into)
	s.byStamp = func(ctx context.Context, name string, now folder.Stamp, v apitype.ResultView) change {
		f := s.files[name]
		resized := now.Size != f.Size+int64(len(f.Data))
		lastTouch := time.Unix(0, cmp.Or(now.Touched, now.Modified))
		if !lastTouch.After(submitted) && !(isHome && resized) {
			return unchanged
		}
		beforeRetry := lastTouch.Before(retried) && v.DeliveredTo == "" && spec.Home.Offer != ""
		if beforeRetry && ranAgain(ctx, c, job, v) {
			return unchanged
		}
		written := isHome && time.Unix(0, now.Modified).After(submitted) // a copy elsewhere has the date at which it was made
		if resized || written {
			return changed
		}
		return touched
	}
	return s, nil
}

// ranAgain reports whether the shard of a result has had more than one attempt, each of which has read its file anew.
func ranAgain(ctx context.Context, c *command.Call, job task.JobID, v apitype.ResultView) bool {
	shard, err := c.API.Read(ctx, apitype.GetShard.At(job, v.Stage, v.Shard))
	return err == nil && shard.Attempt > 1
}

func lastPart(name string) string { return folder.Fold(filepath.Base(name)) }

func (s *Sources) index() {
	s.inputs = map[string][]string{}
	s.files = map[string]task.File{}
	s.seen = map[string]bool{}
	for _, f := range s.spec.AllFiles() {
		s.files[f.Name] = f
		s.inputs[lastPart(f.Name)] = append(s.inputs[lastPart(f.Name)], f.Name)
	}
}

// compare goes by the checksum of an input whose stamp has changed, if the job has one.
func (s *Sources) compare(ctx context.Context, name string, v apitype.ResultView) change {
	f, path := s.files[name], PathOf(s.spec, name)
	now, err := folder.StampOf(path)
	if err != nil {
		return unchanged
	}
	if len(f.Data) > 0 {
		f.Sum = filestore.SumOfText(string(f.Data))
	}
	switch seen := s.byStamp(ctx, name, now, v); {
	case seen == unchanged || f.Sum == "":
		return seen
	case folder.SumOf(ctx, path) == f.Sum:
		return unchanged
	}
	return changed
}

// Choose implements Gate. It wants all results.
func (s *Sources) Choose(ctx context.Context, results []apitype.ResultView) ([]apitype.ResultView, error) {
	if s.files == nil { // Send has added the checksums by now
		s.index()
	}
	for _, v := range results {
		if _, inPlace := s.files[v.Name]; inPlace && s.into == s.spec.Dir { // Admit looks at those
			s.seen[v.Name] = true
		}
	}
	for i, v := range results {
		isOfSameShard := i > 0 && results[i-1].Stage == v.Stage && results[i-1].Shard == v.Shard
		if isOfSameShard {
			continue
		}
		for _, name := range s.sourcesOf(v) {
			if !s.seen[name] && s.compare(ctx, name, v) == changed {
				s.call.Screen.Say("lanjobs: note: %s has changed since the job was submitted, so %s may be out of date. To make it again, delete it and run the command again.",
					task.ShowFile(task.WithoutParamsDir(name)), task.ShowFile(v.Name))
			}
			s.seen[name] = true
		}
	}
	return results, nil
}

// sourcesOf returns the files of parameters, and those of the items of a result's shard.
func (s *Sources) sourcesOf(v apitype.ResultView) (names []string) {
	for _, p := range s.spec.Params {
		if _, sent := s.files[p.Value]; sent && p.Type == task.ParamFile {
			names = append(names, p.Value)
		}
	}
	if i := s.spec.Stage(v.Stage); i >= 0 {
		st := &s.spec.Stages[i]
		size := max(st.Size, 1)
		for n := v.Shard * size; n < min((v.Shard+1)*size, st.Positions()); n++ {
			for _, f := range st.FilesAt(n) {
				names = append(names, f.Name)
			}
		}
	}
	return names
}

var errSourceChanged = task.NewProblem(task.ErrConflict, "this input has changed since the job was submitted, so it was kept, even with --force.", "")

// Admit implements Gate.
func (s *Sources) Admit(ctx context.Context, v apitype.ResultView) error {
	target := filepath.Join(s.into, v.Name)
	worst := unchanged
	for _, name := range s.inputs[lastPart(v.Name)] {
		if folder.SameFile(target, PathOf(s.spec, name)) {
			worst = max(worst, s.compare(ctx, name, v))
		}
	}
	switch {
	case worst == unchanged || folder.SumOf(ctx, target) == v.Sum:
		return nil
	case worst == changed:
		return errSourceChanged
	}
	kept, err := replaced.Folder{Dir: s.into, Clock: s.call.Clock}.Keep(target, replaced.User)
	if err != nil {
		return err
	}
	s.kept++
	if s.kept == 1 {
		s.call.Screen.Say("lanjobs: note: %s was touched or copied after the submit, so the job may not have got this content. It is kept as %s, and so is each further such file.",
			task.ShowFile(v.Name), task.ShowFile(kept))
	}
	return nil
}

// Copied implements Gate.
func (*Sources) Copied(_, _ []apitype.ResultView) error { return nil }

// Refused implements Gate.
func (*Sources) Refused(_ context.Context, _ apitype.ResultView, err error, _ bool) error { return err }
