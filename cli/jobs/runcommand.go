package jobs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/task"
	"lanjobs/task/itemlist"
	"lanjobs/task/jobfile"
	"lanjobs/task/names"
)

// commandFile is the job file that run writes for the command after "--".
type commandFile struct {
	Name            string              `json:"name"`
	Command         []string            `json:"command"`
	Setup           string              `json:"setup,omitempty"`
	Image           string              `json:"image,omitempty"`
	Workdir         string              `json:"workdir"`
	MissingWorkdir  task.MissingWorkdir `json:"missing_workdir,omitempty"`
	Broadcast       bool                `json:"broadcast,omitempty"`
	Shards          commandShards       `json:"shards,omitzero"`
	Files           []string            `json:"files,omitempty"`
	Results         []string            `json:"results,omitempty"`
	OptionalResults []string            `json:"optional_results,omitempty"`
	Parallelism     int                 `json:"parallelism,omitempty"`
	Placement       commandPlacement    `json:"placement,omitzero"`
	Resources       commandResources    `json:"resources,omitzero"`
	Retry           commandRetry        `json:"retry"`
}

type commandShards struct {
	Count int      `json:"count,omitempty"`
	Files []string `json:"files,omitempty"`
	Lines string   `json:"lines,omitempty"`
	CSV   string   `json:"csv,omitempty"`
	Size  int      `json:"size,omitempty"`
}

type commandPlacement struct {
	Require []string `json:"require,omitempty"`
}

type commandResources struct {
	GPU       string `json:"gpu,omitempty"`
	GPUMemory string `json:"gpu_memory,omitempty"`
}

type commandRetry struct {
	Attempts int `json:"attempts"`
}

// errNothingLeft means that --skip-existing has skipped all items.
var errNothingLeft = errors.New("all results exist")

// commandSpec turns the command after "--" into a job. It uses the job file parser, so that the same defaults and checks apply.
func commandSpec(ctx context.Context, c *command.Call) (*task.Spec, error) {
	flag, err := shardFlag(c)
	if err != nil {
		return nil, err
	}
	file, err := newCommandFile(c, flag)
	if err != nil {
		return nil, err
	}
	set, err := setPairs(c)
	if err != nil {
		return nil, err
	}
	options := loadOptions(ctx, c, c.Input.Dir, set)
	if options.List, err = file.addList(ctx, c, flag); err != nil {
		return nil, err
	}
	text, err := json.Marshal(file)
	if err != nil {
		return nil, err
	}
	if err := checkGPUFlags(c); err != nil {
		return nil, err
	}
	job, faults := jobfile.LoadJob("run", text, options)
	if len(faults) > 0 {
		// Report the errors without lines and columns, because the user never saw this generated job file.
		words := task.Map(faults, func(f task.Fault) string { return exit.Sentence(f.Message) })
		return nil, c.Usage("%s", strings.Join(words, "\n"+exit.Indent))
	}
	for _, note := range job.LeftOut {
		c.Screen.Say("lanjobs: note: %s", note)
	}
	noteUnreservedCard(c, &job.Spec.Stages[0])
	job.Spec.Dir = c.Input.Dir
	hintAtCommand(c, flag, options.List, job.Spec)
	if c.Flags.Bool("skip-existing") {
		if err := skipExisting(c, &job.Spec.Stages[0]); err != nil {
			return nil, err
		}
	}
	return job.Spec, nil
}

// newCommandFile makes the job file from the command line. flag is the one of shardFlags that was given.
func newCommandFile(c *command.Call, flag string) (*commandFile, error) {
	program := filepath.Base(c.After[0])
	file := &commandFile{
		Name:            cmp.Or(c.Flags.String("name"), names.Clean(strings.TrimSuffix(program, filepath.Ext(program)))),
		Command:         c.After,
		Setup:           c.Flags.String("setup"),
		Image:           c.Flags.String("image"),
		Shards:          commandShards{Count: c.Flags.Int("shards"), Lines: c.Flags.String("lines"), CSV: c.Flags.String("csv"), Size: c.Flags.Int("size")},
		Broadcast:       flag == "all",
		Parallelism:     min(c.Flags.Int("jobs"), task.MaxShards),
		Files:           c.Flags.StringSlice("files"),
		Results:         c.Flags.StringSlice("results"),
		OptionalResults: c.Flags.StringSlice("optional-results"),
		Resources:       commandResources{GPU: c.Flags.String("gpu"), GPUMemory: c.Flags.String("gpu-memory")},
		// Do not retry a failed command: the user sees the failure and can run it again. Losing a machine does not count as an attempt.
		Retry: commandRetry{Attempts: 1},
	}
	switch flag {
	case "each":
		file.Shards.Files = []string{c.Flags.String("each")}
	case "", "shards":
		file.Parallelism = min(file.Parallelism, max(file.Shards.Count, 1))
	}
	if _, err := command.ParseSelector(c.Flags.String("require")); err != nil {
		return nil, c.Usage("--require: %v", err)
	}
	file.Placement.Require = command.SplitOutsideParens(c.Flags.String("require"))
	if on := c.Flags.String("on"); on != "" {
		file.Placement.Require = append(file.Placement.Require, "node="+on)
	}
	switch skips := c.Flags.Bool("skip-existing"); {
	case c.Flags.IsSet("name") && !names.Valid(file.Name):
		return nil, c.Usage("--name %s %s. Write: --name %s", names.Quote(file.Name), names.Fault(file.Name), names.Clean(file.Name))
	case c.Flags.Bool("null") && flag != "lines" && c.Flags.String("each") != "-":
		return nil, c.Usage("--null needs a list to read: add --lines - or --each -")
	case c.Flags.IsSet("size") && !hasItems(flag):
		return nil, c.Usage("--size needs a list: add --each GLOB or --lines FILE.")
	case skips && (!hasItems(flag) || len(file.Results)+len(file.OptionalResults) == 0):
		return nil, c.Usage("--skip-existing needs a list and its results, as in: --each 'in/*.mov' --results 'out/{/.}.mkv'")
	}
	return file, cmp.Or(refuseColons(c), file.asTypedOnWindows(c))
}

// addList reads the list that the flag names, and completes the file with all that depends on it. It returns nil if there is no list to read.
func (f *commandFile) addList(ctx context.Context, c *command.Call, flag string) (list *itemlist.List, err error) {
	if hasItems(flag) && (flag != "each" || c.Flags.String(flag) == "-") {
		if list, err = readList(ctx, c, flag); err != nil {
			return nil, err
		}
	}
	if f.chooseWorkdir(ctx, c, list); list != nil && flag == "each" {
		if err := checkFileNames(c, list, f.Workdir == ""); err != nil {
			return nil, err
		}
	}
	p := placeholders{list: list, several: f.Shards.Size > 0}
	var errs [3]error
	if hasItems(flag) {
		f.Command, errs[0] = p.command(f.Command)
	}
	f.Results, errs[1] = p.replace(f.Results)
	f.OptionalResults, errs[2] = p.replace(f.OptionalResults)
	if err := cmp.Or(errs[:]...); err != nil {
		return nil, c.Usage("%s: %v", listName(c, flag), err)
	}
	return list, nil
}
