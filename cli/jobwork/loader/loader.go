package loader

import (
	"bytes"
	"context"
	"maps"
	"os"
	"strings"
	"sync"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/guess/jobtext"
	"lanjobs/cli/jobwork/sbatch"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/recipe"
)

// Loader turns the job files of a command into specs. Its fields are what the command's flags say about that.
type Loader struct {
	Call         *command.Call
	Set          map[string]string // the values of --set
	Into         string            // the value of --into, or ""
	Fetches      bool              // the command fetches the results itself
	Upload       bool              // all files are sent at once
	Local        bool              // the job runs in this process, so the node of this machine needs no leader
	Repeated     bool              // a schedule repeats the command, so an empty list is no error
	IsOfSchedule bool              // the command line is that of an existing schedule; see jobfile.Options.WasAccepted
	TimesFrom    jobfile.TimesFrom
	// Stored is set if the command submits the schedules of its files. It returns those that a file would replace, by name.
	Stored func(context.Context, *File) map[string]*task.Spec
}

// LoadAll reads and checks all files, and reports the errors of all files at once. files has the name of the file of each job.
func (l *Loader) LoadAll(ctx context.Context, given *Operands) (specs []*task.Spec, files []string, err error) {
	type loaded struct {
		specs []*task.Spec
		files []string
	}
	all, err := command.Interruptible(ctx, func() (all loaded, err error) {
		all.specs, all.files, err = l.loadAll(ctx, given)
		return all, err
	})
	return all.specs, all.files, err
}

func (l *Loader) loadAll(ctx context.Context, given *Operands) (specs []*task.Spec, files []string, err error) {
	c := l.Call
	if given.LibraryDir(c) != "" {
		spec, err := l.libraryJob(given)
		return []*task.Spec{spec}, []string{given.Files[0].Name}, err
	}
	if given.values[recipe.Exclude] != "" && len(given.Files) == 1 && recipe.TakesFolder(given.Files[0].Text) {
		c.Report.Note("lanjobs: note: exclude has no effect on a single video.")
	}
	ExpandHomes(c, given.params(), given.values)
	asTyped := maps.Clone(given.values)
	into, err := l.placeResults(given.params(), given.values)
	if err != nil {
		return nil, nil, err
	}
	var texts, notes []string
	for i, f := range given.Files {
		name := f.Name
		if f.Err != nil && ctx.Err() != nil {
			return nil, nil, f.Err
		} else if f.Err != nil {
			texts = append(texts, Unreadable(name, f.Err))
			continue
		}
		jobs, diags := l.LoadFile(ctx, &f, given.ValuesFor(i))
		if jobfile.OnlyEmpty(diags) {
			return nil, nil, ErrNothingLeft
		}
		if len(diags) > 0 {
			texts = append(texts, RenderDiagnostics(c, &f, diags))
		}
		for _, job := range jobs {
			job.Spec.Into = into
			if err := l.checkResults(job.Spec, asTyped); err != nil {
				return nil, nil, err
			}
			forSlurm, err := sbatch.Job{Spec: job.Spec, Dir: f.Dir, Getenv: c.Machine.Getenv}.Check()
			if err != nil {
				texts = append(texts, name+": "+err.Error())
			}
			job.Notes = append(job.Notes, forSlurm...)
			specs, files = append(specs, job.Spec), append(files, name)
			for _, note := range append(job.Notes, l.LintNotes(ctx, &f, job)...) {
				notes = append(notes, name+": note: "+note)
			}
		}
	}
	if len(texts) > 0 {
		return nil, nil, &exit.Error{Code: exit.BadUsage, Bare: true, Detail: strings.Join(texts, "\n"), Cause: task.ErrInvalid}
	}
	for _, note := range notes {
		c.Report.Note("%s", note)
	}
	return specs, files, nil
}

// LoadFile checks the jobs of a file that has been read.
func (l *Loader) LoadFile(ctx context.Context, f *File, values map[string]string) ([]jobfile.Job, []task.Diagnostic) {
	here := sync.OnceValue(func() surroundings { return l.lookAround(ctx) })
	options := l.Options(ctx, f.Dir)
	options.Values = values
	if f.Adjust != nil {
		f.Adjust(&options)
	}
	if l.Stored != nil {
		stored := l.Stored(ctx, f)
		options.Earlier = func(name string) *task.Spec { return stored[name] }
	}
	comparesFiles := bytes.Contains(f.Text, []byte("same_files")) || l.Set["placement.same_files"]+l.Set["placement.prefer_same_files"] != ""
	if comparesFiles { // other jobs need no request for it
		options.Home = here().node
	}
	text := f.Text
	isRunOfSchedule := l.Call.Machine.Getenv(origin.ArgumentsVar) != ""
	if isRunOfSchedule { // the file is a part of a stored schedule, and nobody is there to correct it
		text = []byte(jobfile.Migrated(string(text)))
	}
	jobs, diags := jobfile.LoadAll(f.Name, text, options)
	for i, job := range jobs {
		job.Spec.Dir, job.Spec.BuiltIn = f.Dir, f.IsRecipe
		jobs[i].Notes = append(job.Notes, jobtext.Notes(job.Writing)...)
		if l.Stored != nil {
			jobs[i].Notes = append(jobs[i].Notes, l.newAnywhereNotes(ctx, job.Spec, here)...)
		}
		if kept := KeptValues(job.Spec, values); kept != "" {
			jobs[i].Notes = append(jobs[i].Notes, kept)
		}
	}
	return jobs, diags
}

// LoadText returns the jobs of a job file, or one error that lists all its mistakes. It returns at once if ctx ends.
func LoadText(ctx context.Context, name string, text []byte, options jobfile.Options) ([]jobfile.Job, error) {
	return command.Interruptible(ctx, func() ([]jobfile.Job, error) {
		jobs, diags := jobfile.LoadAll(name, text, options)
		if len(diags) > 0 {
			return nil, BadJobFile(jobfile.Render(name, diags))
		}
		return jobs, nil
	})
}

// Options returns how a job file in a folder is loaded.
func (l *Loader) Options(ctx context.Context, dir string) jobfile.Options {
	ignored := func(folder string) ([]string, bool, error) { return gitIgnored(ctx, folder) }
	return jobfile.Options{Dir: dir, ResultDir: l.intoDir(), FS: os.DirFS, Ignored: ignored, Set: l.Set, ValuesDir: l.Call.Input.Dir, Resolve: resolveValue,
		MachineVar: l.machineVar(ctx), Now: l.Call.Clock.Wall(), Zone: LocalZone(), Repeated: l.Repeated, TimesFrom: l.TimesFrom, WasAccepted: l.IsOfSchedule}
}

// machineVar returns a function that looks up a variable in the local node's env.NAME labels. The function queries the node on
// first use. It finds nothing if no node runs.
func (l *Loader) machineVar(ctx context.Context) func(string) (string, bool) {
	self := sync.OnceValue(func() *task.NodeInfo {
		v, err := l.statusHere(ctx)
		if err != nil {
			return &task.NodeInfo{}
		}
		return &task.NodeInfo{Labels: client.Self(v).Labels}
	})
	return func(name string) (string, bool) { return self().Label(task.VarLabel + name) }
}

func (l *Loader) statusHere(ctx context.Context) (*apitype.ClusterView, error) {
	c := l.Call
	if l.Local {
		return c.Reach.ConnectHere(ctx, c.Reach.ClientHere())
	}
	return c.StatusHere(ctx)
}
