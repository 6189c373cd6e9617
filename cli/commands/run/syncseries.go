package run

import (
	"context"
	"io"
	"io/fs"
	"os"
	"sync"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/series"
	"lanjobs/cli/commands/run/typed"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/task"
	"lanjobs/task/spec/itemlist"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/recipe"
)

// usesSync reports whether the request runs in sync mode: it has --sync, or converts a folder of videos, which implies the flag.
func (e *Executor) usesSync(ctx context.Context) bool {
	r := e.request
	if r.Results.Sync {
		return true
	}
	mayNameVideos := len(r.Operands) >= 2 && r.Operands[0] == recipe.VideoName
	if r.Detach || !mayNameVideos {
		return false
	}
	given, err := e.loader.ReadOperands(ctx, r.Operands, false)
	return err == nil && given.LibraryDir(e.call) != ""
}

// readSeries lists and validates the items of a request in sync mode, and drops the folders that hold the results of other items. The
// Reload is nil for a folder of videos.
func (e *Executor) readSeries(ctx context.Context) (*series.Series, series.Reload, error) {
	if _, err := e.request.KeepFor(); err != nil {
		return nil, nil, err
	}
	read := e.jobFileSeries
	if e.request.IsCommand() {
		read = e.commandSeries
	}
	var reload series.Reload
	s, err := command.Interruptible(ctx, func() (s *series.Series, err error) {
		s, reload, err = read(ctx)
		return s, err
	})
	if err != nil {
		return nil, nil, err
	}
	s.History = transfer.NewHistory(e.call)
	listed := s.Folders
	if note := s.DropResultFolders(&s.Survey); note != "" {
		s.History.ReportResultFolders(e.call, note, listed, s.Folders, s.PathOf)
	}
	s.Streams = e.streams()
	isLibrary := !e.request.Results.Sync
	if isLibrary && e.request.Output.Table {
		return nil, nil, e.call.Usage("a folder of videos may take several jobs, so it has no single table. Leave out -o csv.")
	}
	if s.Rows == nil && e.request.Output.Table {
		return nil, nil, e.call.Usage("--sync keeps no output of files, so -o csv would lack those that are up to date. " +
			`Instead of --each, list them as lines: --lines FILE --files "{}"`)
	}
	return s, reload, s.Check(e.call)
}

// commandSeries returns the series of a typed command, and sets e.inputOrder.
func (e *Executor) commandSeries(ctx context.Context) (*series.Series, series.Reload, error) {
	job, err := typed.NewOutline(ctx, e.call, e.request, e.loader.Options(ctx, e.request.Dir))
	if err != nil {
		return nil, nil, err
	}
	e.inputOrder = job.Listed
	s := &series.Series{Survey: job.Survey, Outline: job.Spec, Load: job.Load, Into: e.request.ResultDir()}
	if job.Rows != nil {
		s.Rows = e.seriesRows(job.Rows)
	}
	return s, job.Reload, nil
}

// seriesRows adds to typedRows the identity of the list file and of the files that stdout and stderr are redirected to.
func (e *Executor) seriesRows(typedRows *typed.Rows) *series.Rows {
	c := e.call
	rows := &series.Rows{Rows: typedRows, Dir: e.request.Dir, Patterns: e.request.Files.Patterns, OutPipe: c.Screen.OutPipe}
	rows.Streams = e.streams()
	if typedRows.List != "" {
		rows.ListFile, _ = c.Input.Stat(typedRows.List) // the list was read before
	}
	return rows
}

// streams identifies the files that stdout and stderr are redirected to, so that --sync can recognize them among the inputs.
func (e *Executor) streams() series.Streams {
	c := e.call
	return series.Streams{Stdout: statStream(c.Screen.Stdout), Stderr: statStream(c.Screen.Stderr)}
}

// statStream returns the FileInfo of a stream, or nil if the stream is not an open file.
func statStream(stream io.Writer) fs.FileInfo {
	file, isFile := stream.(*os.File)
	if !isFile {
		return nil
	}
	info, _ := file.Stat() // without it, no file is the same
	return info
}

// jobFileSeries returns the series of a job file or recipe.
func (e *Executor) jobFileSeries(ctx context.Context) (*series.Series, series.Reload, error) {
	given, err := e.readOperands(ctx)
	if err != nil {
		return nil, nil, err
	}
	if given.LibraryDir(e.call) != "" {
		s, err := e.videoFolderSeries(given)
		return s, nil, err
	}
	s, file := &series.Series{}, &given.Files[0]
	file.Adjust = func(o *jobfile.Options) { o.Survey = &s.Survey }
	s.Outline, err = e.loadSingleJob(ctx, given)
	if err != nil {
		return nil, nil, err
	}
	s.Into = e.loader.ResultDir(s.Outline)
	reload := func() (_ *task.Spec, now jobfile.Survey, _ error) {
		file.Adjust = func(o *jobfile.Options) { o.Survey = &now }
		jobs, diags := e.loader.LoadFile(ctx, file, given.ValuesFor(0))
		if len(diags) > 0 {
			return nil, now, loader.BadJobFile(loader.RenderDiagnostics(e.call, file, diags))
		}
		return jobs[0].Spec, now, nil
	}
	var linted sync.Once
	s.Load = func(items []string) (*task.Spec, error) {
		file.Adjust = func(o *jobfile.Options) { o.List = &itemlist.List{Items: items} }
		jobs, diags := e.loader.LoadFile(ctx, file, given.ValuesFor(0))
		if len(diags) > 0 {
			return nil, loader.BadJobFile(loader.RenderDiagnostics(e.call, file, diags))
		}
		linted.Do(func() { e.loader.LintItems(ctx, file, jobs[0]) })
		jobs[0].Spec.Into = s.Outline.Into
		return jobs[0].Spec, nil
	}
	return s, reload, nil
}

// videoFolderSeries returns the series for converting a folder of videos.
func (e *Executor) videoFolderSeries(given *loader.Operands) (*series.Series, error) {
	l, err := e.loader.ReadLibrary(given)
	if err != nil {
		return nil, err
	}
	s := &series.Series{Survey: l.Survey(), Outline: l.Outline(), Load: l.Load, Into: l.Into(), Collection: l}
	if s.Outline.Schedule != nil {
		return nil, e.call.Usage("to keep a folder converted, write --schedule WHEN instead of --set schedule.…")
	}
	return s, nil
}
