package series

import (
	"context"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
)

// outFile is a file of --files that takes the output of this run.
type outFile struct {
	name  string
	isLog bool // it takes standard error, or a program such as tee writes it
}

// NoteOutput tells the record how later runs of this command know its output. table is the checksum of what it has printed with -o, or "".
// A log gets further lines after this call, so it is known by its name.
func (s *Series) NoteOutput(ctx context.Context, f *syncer.Folder, table task.Sum) error {
	r := s.Rows
	for _, file := range r.outFiles {
		if !file.isLog {
			f.Inputs.NoteOutput(r.command, syncer.OutputFile{Name: file.name, Sum: syncer.SumOf(ctx, s.PathOf(file.name))})
		}
	}
	return f.Inputs.NoteTable(r.command, table)
}
