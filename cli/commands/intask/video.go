package intask

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/video"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/paste"
)

// Users' copies of the recipe name these files, so they never change.
const (
	videoDir = "_video"
	planFile = "plan.json"
)

func videoCommand() *command.Command {
	return &command.Command{Name: "video", Operands: "plan|encode|join|convert", Min: 1, Max: 1, Short: "run one stage of the video recipe", Run: inTask(taskVideo),
		Long: `It reads the parameters of its job. To see them: lanjobs recipe show video`}
}

// videoStage is one task of the recipe video or film.
type videoStage struct {
	*command.Call
	client *taskclient.Client
	work   *video.Workspace
}

func taskVideo(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	v := videoStage{c, t, &video.Workspace{Dir: videoDir, Machine: c.Machine.Getenv("LANJOBS_NODE"),
		Say:      func(line string) { c.Report.Note("%s", line) },
		Progress: progressReporter(ctx, t)}}
	stage := map[string]func(context.Context) error{"plan": v.plan, "encode": v.encode, "join": v.join, "convert": v.convert}[c.Args[0]]
	if stage == nil {
		return c.Usage("unknown stage %q. Use plan, encode, join or convert.", c.Args[0])
	}
	err := stage(ctx)
	if err == nil || ctx.Err() != nil {
		return err
	}
	code := exit.Bad
	if _, refused := errors.AsType[video.Refusal](err); refused {
		code = task.DataError
	}
	return &exit.Error{Code: code, Bare: true, Detail: err.Error(), Cause: err}
}

// progressReporter returns a function that never waits, so that ffmpeg goes on while the cluster has no leader.
func progressReporter(ctx context.Context, t *taskclient.Client) func(frames, total int) {
	latest := make(chan string, 1) // newer progress replaces what waits here
	go func() {
		for {
			select {
			case done := <-latest:
				_ = t.Progress(ctx, done, "frames") // the work goes on without it
			case <-ctx.Done():
				return
			}
		}
	}()
	return func(frames, total int) {
		select {
		case <-latest:
		default:
		}
		latest <- fmt.Sprintf("%d/%d", frames, total)
	}
}

func (v videoStage) param(name string) string { return v.Machine.Getenv(task.ParamVar(name)) }

// settings reads the parameters. One that the job lacks has the value with which the recipe film was released.
func (v videoStage) settings() (s video.Settings, err error) {
	number := func(name, otherwise string) float64 {
		n, bad := strconv.ParseFloat(cmp.Or(v.param(name), otherwise), 64)
		if bad != nil {
			err = video.Refusal(fmt.Sprintf("%s=%s is no number.", name, v.param(name)))
		}
		return n
	}
	s = video.Settings{
		Input: v.param("input__name"), Output: v.param("output"),
		Codec: cmp.Or(v.param("codec"), "h264"), CRF: number("crf", "23"), Preset: cmp.Or(v.param("preset"), "medium"),
		Resolution: int(number("resolution", "0")), Deinterlace: v.param("deinterlace"), Filter: v.param("filter"), Options: v.param("options"),
		PartSeconds: number("part__seconds", "0"), Careful: v.param("careful") == "true",
		Compatible: v.param("compatible") == "true", AllowIncomplete: v.param("allow_incomplete") != "false",
	}
	if naming := v.Machine.Getenv(recipe.NamingVar); naming != "" {
		s.Input, s.InFolder = path.Clean(v.input()), true
		s.Output = recipe.ResultName(v.param("input"), s.Output, s.Input, naming == recipe.ByName)
	}
	return s, err
}

// input returns the path of the video in the task's folder.
func (v videoStage) input() string {
	if v.Machine.Getenv(recipe.NamingVar) != "" {
		return v.Machine.Getenv("LANJOBS_ITEM")
	}
	return v.param("input")
}

// take puts the video into the workspace, and returns its date. It moves only the task's own copy. In a job file with a workdir, the input
// is the user's original, and the workspace would delete it.
func (v videoStage) take() (time.Time, error) {
	info, err := os.Stat(v.input())
	if err != nil {
		return time.Time{}, err
	}
	if !isInside(v.input(), v.Machine.Getenv("LANJOBS_DIR")) {
		return info.ModTime(), v.work.Copy(v.input())
	}
	return info.ModTime(), v.work.Take(v.input())
}

// isInside reports whether a file is in or below a folder, after following the links to its own folder.
func isInside(file, dir string) bool {
	wanted, errDir := os.Stat(dir)
	absolute, errFile := filepath.Abs(file)
	parent, errLinks := filepath.EvalSymlinks(filepath.Dir(absolute))
	if errors.Join(errDir, errFile, errLinks) != nil {
		return false
	}
	for below := ""; parent != below; below, parent = parent, filepath.Dir(parent) {
		info, err := os.Stat(parent)
		if err == nil && os.SameFile(info, wanted) {
			return true
		}
	}
	return false
}

func (v videoStage) plan(ctx context.Context) error {
	settings, err := v.settings()
	if err != nil {
		return err
	}
	if _, err := v.take(); err != nil {
		return err
	}
	plan, err := v.work.Plan(ctx, settings, readyMachines(ctx))
	if err != nil {
		_ = fileop.Remove(v.work.Original()) // or lanjobs would keep it as a file of a failed task
		return err
	}
	for _, note := range plan.Notes {
		v.work.Say(note)
	}
	plan.Notes = nil // or the last stage would repeat them
	var rows []string
	for n, part := range plan.Parts {
		rows = append(rows, fmt.Sprintf("part %d (frames %d-%d),%d", n, part.First+1, part.First+part.Frames, part.Frames))
	}
	return errors.Join(
		v.Screen.Print(fmt.Sprintf("Frames: %d. Parts: %d.", plan.Frames, len(plan.Parts))),
		plan.Save(path.Join(videoDir, planFile)),
		os.Chmod(v.work.Original(), 0o444), // lanjobs then links a large video into each task, and does not copy it
		v.client.Output(ctx, "parts", strings.Join(rows, "\n")))
}

// readyMachines asks the cluster who can encode. The user of a task may not be allowed to ask, so without an answer it guesses.
func readyMachines(ctx context.Context) (m video.Machines) {
	const perMachine = 3 // as in the recipe
	var list apitype.List[apitype.NodeView]
	text, _ := exec.CommandContext(ctx, "lanjobs", "node", "ls", "-o", "json", "--timeout", "5s").Output()
	_ = json.Unmarshal(text, &list)
	for _, n := range list.Items {
		if n.State == apitype.NodeReady && n.Slots > 0 {
			m.Count++
			m.Slots += min(n.Slots, perMachine)
		}
	}
	return cmp.Or(m, video.Machines{Count: 4, Slots: 8})
}

// load reads the plan in a folder, and gives it what retry --update has changed.
func (v videoStage) load(dir string) (*video.Plan, error) {
	settings, err := v.settings()
	if err != nil {
		return nil, err
	}
	plan, err := video.Load(path.Join(dir, planFile))
	if err != nil {
		return nil, err
	}
	if plan.Asked.InFolder { // the item of this task may be a part
		settings.Input = plan.Asked.Input
		settings.Output = plan.Asked.Output
		settings.InFolder = true
	}
	late, err := plan.Update(settings)
	if late {
		v.work.Say("The parts are planned, so preset, part and careful keep their earlier values. To change them, add --all to the retry.")
	}
	return plan, err
}

func (v videoStage) encode(ctx context.Context) error {
	plan, err := v.load(videoDir)
	if err != nil {
		return err
	}
	n, err := strconv.Atoi(v.Machine.Getenv("LANJOBS_SHARD"))
	if err != nil || n < 0 || n >= len(plan.Parts) {
		return video.Refusal("The plan has no part for this task. Compare the job file with: " + paste.Command("lanjobs recipe show video"))
	}
	if err := v.work.Encode(ctx, plan, n); err != nil || n > 0 {
		return err
	}
	return plan.Save(path.Join(v.work.PartsDir(), planFile)) // join gets the files of only one stage
}

func (v videoStage) join(ctx context.Context) error {
	plan, err := v.load(v.work.PartsDir())
	if err != nil {
		return err
	}
	date, err := v.take()
	if err != nil {
		return err
	}
	if err := v.work.Restore(ctx, plan); err != nil {
		return err
	}
	outcome, err := v.work.Join(ctx, plan)
	if err != nil {
		return err
	}
	return v.finish(plan.Asked, plan.Output, outcome, date)
}

// convert does all the work for a short video of a folder.
func (v videoStage) convert(ctx context.Context) error {
	settings, err := v.settings()
	if err != nil {
		return err
	}
	date, err := v.take()
	if err != nil {
		return err
	}
	name, outcome, err := v.work.Convert(ctx, settings)
	if err != nil {
		return err
	}
	return v.finish(settings, name, outcome, date)
}

// finish gives the result its name. In a folder, it also gets the date of the original.
func (v videoStage) finish(s video.Settings, name string, outcome *video.Outcome, date time.Time) error {
	if s.InFolder {
		if err := os.Chtimes(v.work.Result(), time.Time{}, date); err != nil {
			return err
		}
	}
	v.work.Say(s.Input + ": " + outcome.Sizes() + ".")
	for _, note := range outcome.Notes {
		v.work.Say(note)
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		return err
	}
	return fileop.Rename(v.work.Result(), name)
}
