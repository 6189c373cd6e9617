package recipe

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
)

// NamingVar tells a task that its video is one of a folder, and what of the video's name the result keeps: ByStem or ByName.
const (
	NamingVar = "VIDEO_NAMING"
	ByStem    = "stem"
	ByName    = "name"
)

// Library makes the jobs for a folder of videos out of the stages for one video. A job file cannot say that: a stage gets all files of an
// earlier one, so each long video needs stages of its own.
type Library struct {
	one           *task.Spec
	Input, Output string // the two folders, as tasks see them
	exclude       string
}

// NewLibrary checks the values of the recipe video and those of --set. dir is the folder with the videos.
func NewLibrary(dir string, values, set map[string]string) (*Library, []task.Diagnostic) {
	text, _ := Text(VideoName)
	values = maps.Clone(values)
	values[Input] = "files/video.yaml" // any file can stand in for a video
	_, named := values[Output]
	if !named {
		values[Output] = DefaultOutput(dir)
	}
	one, diags := jobfile.Load(VideoName, text, jobfile.Options{Dir: "/", FS: func(string) fs.FS { return files }, Values: values, Set: set})
	if one == nil {
		return nil, diags
	}
	l := &Library{one: one, Input: dir, Output: path.Clean(values[Output]), exclude: values[Exclude]}
	if slices.Contains(videoExtensions, strings.ToLower(path.Ext(l.Output))) {
		return nil, []task.Diagnostic{{Path: task.ParamField + Output, Message: "the input is a folder, so output must name a folder too", Suggestion: "write output=Small"}}
	}
	one.Params[0] = task.Param{Name: Input, Type: task.ParamFolder, Value: dir, Given: true}
	one.Params[1].Given = named
	one.Origins, one.BuiltIn = nil, true
	return l, nil
}

// DefaultOutput returns the folder for the results of a folder of videos, if the line names none.
func DefaultOutput(dir string) string { return strings.TrimLeft(path.Base(dir)+"-small", ".-") }

// MarkLong reads the headers of the videos that are to be converted, and sets Video.Long.
func (l *Library) MarkLong(fsys fs.FS, videos []Video) {
	text, _ := task.Lookup(task.ParamVars(l.one.Params))(task.ParamVar("part__seconds"))
	part, _ := strconv.ParseFloat(text, 64) // 0 if there is none
	markLong(fsys, videos, part)
}

// AllowIncomplete is the parameter that accepts a video which lacks a part.
const AllowIncomplete = "allow_incomplete"

// AllowsIncomplete reports whether AllowIncomplete is set.
func (l *Library) AllowsIncomplete() bool {
	value, _ := task.Lookup(task.ParamVars(l.one.Params))(task.ParamVar(AllowIncomplete))
	return value == "true"
}

// ResultNames returns the two names that the result of a video may have.
func (l *Library) ResultNames(v Video) []string {
	name := ResultName(l.Input, l.Output, v.Name, v.Namesake)
	return []string{name, strings.TrimSuffix(name, ".mp4") + ".mkv"}
}

// OutputOf returns the folder of the results in a job for a library.
func OutputOf(spec *task.Spec) string {
	value, _ := task.Lookup(task.ParamVars(spec.Params))(task.ParamVar(Output))
	return path.Clean(value)
}

// Look returns the values that decide what a result looks like. Records of --sync depend on this text, so it leaves out the defaults: a
// release with a new parameter must not convert a library again.
func (l *Library) Look() string { return LookOf(valuesOf(l.one)) }

// LookOfJob returns the values that decide what the videos of a job look like. isVideo is false if the job does not convert videos with
// this recipe.
func LookOfJob(spec *task.Spec) (look string, isVideo bool) {
	if !callsVideo(spec) {
		return "", false
	}
	return LookOf(valuesOf(spec)), true
}

func valuesOf(spec *task.Spec) map[string]string {
	values := map[string]string{}
	for _, p := range spec.Params {
		values[p.Name] = p.Value
	}
	return values
}

// LookOf returns, as one text, those of some parameter values that change what a video looks like and differ from their defaults.
func LookOf(values map[string]string) string {
	text, _ := Text(VideoName)
	var changed []string
	for _, def := range jobfile.ParamDefs(text) {
		value, isGiven := values[def.Name]
		changesResult := !slices.Contains([]string{Input, Output, Exclude, "part", "careful", AllowIncomplete}, def.Name)
		if isGiven && changesResult && value != def.Default {
			changed = append(changed, def.Name+"="+value)
		}
	}
	slices.Sort(changed)
	return strings.Join(changed, "\x00")
}

// maxCut is how many videos a job has the stages to cut.
const maxCut = (task.MaxStages - 2) / 3

// Job returns the job for some videos. If too many are long, it cuts the largest; the others then keep all machines busy.
func (l *Library) Job(videos []Video) *task.Spec {
	spec, cut := *l.one, 0
	spec.Stages = nil
	whole := map[bool][]Video{}
	for _, v := range slices.SortedStableFunc(slices.Values(videos), func(a, b Video) int { return cmp.Compare(b.Size, a.Size) }) {
		if v.Long && cut < maxCut {
			cut++
			spec.Stages = append(spec.Stages, l.stagesFor(v, cut)...)
		} else {
			whole[v.Namesake] = append(whole[v.Namesake], v)
		}
	}
	spec.Stages = slices.Concat(spec.Stages, l.wholeStage("convert", whole[false]), l.wholeStage("convert-2", whole[true]))
	return &spec
}

// Again returns an earlier job for a folder of videos, with the values of this library. Its videos stay, and which of them are cut.
func (l *Library) Again(earlier *task.Spec) (*task.Spec, []task.Diagnostic) {
	refuse := func(param, message, advice string) (*task.Spec, []task.Diagnostic) {
		return nil, []task.Diagnostic{{Path: task.ParamField + param, Message: message, Suggestion: advice}}
	}
	wasNotStored := func(f task.File) bool { return f.Size > 0 && f.Sum == "" }
	if slices.ContainsFunc(earlier.AllFiles(), wasNotStored) {
		return refuse(Input, "the earlier job has not stored the videos of "+task.ShowFile(l.Input), "send the folder again")
	}
	for _, name := range []string{Exclude, "part"} {
		if valuesOf(l.one)[name] != valuesOf(earlier)[name] {
			return refuse(name, "another value for "+name+" needs a new look at the videos", "send the folder again")
		}
	}
	spec := *earlier
	spec.Params = l.one.Params
	spec.Stages = slices.Clone(spec.Stages)
	for i := range spec.Stages {
		if DeliversVideos(&spec.Stages[i]) {
			spec.Stages[i].Results = l.patterns()
		}
	}
	return &spec, nil
}

// stagesFor returns the three stages of the nth long video.
func (l *Library) stagesFor(v Video, n int) []task.StageSpec {
	plan := withItems(l.one.Stages[0], v)
	encode := l.one.Stages[1]
	join := withItems(l.one.Stages[2], v)
	if n > 1 {
		for _, st := range []*task.StageSpec{&plan, &encode, &join} {
			st.Name += fmt.Sprint("-", n)
		}
	}
	encode.Needs = []string{plan.Name}
	encode.FilesFrom = plan.Name
	encode.ShardsFrom = plan.Name + path.Ext(encode.ShardsFrom)
	join.Needs, join.FilesFrom = []string{encode.Name}, encode.Name
	join.Results, join.OptionalResults = l.patterns(), nil
	return []task.StageSpec{plan, encode, join}
}

// wholeStage returns the stage that converts each of the videos on one machine, if there are any. It has the keys of the stage encode.
func (l *Library) wholeStage(name string, videos []Video) []task.StageSpec {
	if len(videos) == 0 {
		return nil
	}
	slices.SortFunc(videos, func(a, b Video) int { return task.ByName(a.File, b.File) })
	st := withItems(l.one.Stages[1], videos...)
	st.Name = name
	st.Command = []string{"lanjobs", "task", "video", "convert"}
	st.Results = l.patterns()
	st.Needs = nil
	st.FilesFrom = ""
	st.ShardsFrom = ""
	st.Columns = nil
	st.WeightColumn = ""
	st.Programs, st.Success.FailFast = l.one.Stages[0].Programs, false
	// No plan has shown that a clip is good, so its failure must not be held against the machine. It gets one more attempt instead.
	set := slices.Collect(maps.Keys(origin.Of(l.one).SetKeys()))
	if !slices.ContainsFunc(set, func(key string) bool { return strings.Contains(key, "retry") }) {
		st.Retry.Attempts++
	}
	st.Retry.ExitCodes = task.Map(st.Retry.ExitCodes, func(r task.ExitRule) task.ExitRule {
		if r.Means == task.ExitMissing {
			r.Means = task.ExitElsewhere
		}
		return r
	})
	return []task.StageSpec{st}
}

// withItems gives a stage one shard for each video. All or none of them must be namesakes.
func withItems(st task.StageSpec, videos ...Video) task.StageSpec {
	st.Files, st.Shards = nil, len(videos)
	st.ItemFiles = task.Map(videos, func(v Video) task.File { return v.File })
	st.Items = task.Map(videos, func(v Video) string { return v.Name })
	naming := task.KV{Name: NamingVar, Value: ByStem}
	if videos[0].Namesake {
		naming.Value = ByName
	}
	st.Env = append(slices.Clone(st.Env), naming)
	slices.SortFunc(st.Env, func(a, b task.KV) int { return strings.Compare(a.Name, b.Name) })
	return st
}

func (l *Library) patterns() []string {
	return []string{path.Join(strings.NewReplacer("$", "[$]", "{", `\{`, "~", "[~]").Replace(glob.Escape(l.Output)), "**")}
}

// Rounds divides videos into jobs that run one after the other. A job keeps the original and the parts of a long video on the data disks
// until it succeeds, so each gets its own.
func Rounds(videos []Video) [][]Video {
	const maxShort = task.MaxFiles / 4 // also keeps the job below task.MaxSpecBytes
	var short, long []Video
	for _, v := range videos {
		if v.Long {
			long = append(long, v)
		} else {
			short = append(short, v)
		}
	}
	return slices.AppendSeq(slices.Collect(slices.Chunk(short, maxShort)), slices.Chunk(long, 1))
}
