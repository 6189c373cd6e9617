package series

import (
	"context"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
)

// outFile is a sent file to which this run's output is redirected.
type outFile struct {
	name  string
	isLog bool // stderr goes there, or a program such as tee writes it
}

// NoteOutput records the checksums of the files that this run's output was redirected to, so that later runs do not take them for inputs, and saves
// the manifest. table is the checksum of the table printed with -o, or "". Logs are skipped: they keep growing, and are recognized by name. The items
// must be rows.
func (s *Series) NoteOutput(ctx context.Context, f *syncer.Folder, table task.Sum) error {
	r := s.Rows
	for _, file := range r.outFiles {
		if !file.isLog {
			f.Inputs.NoteOutput(r.command, syncer.OutputFile{Name: file.name, Sum: syncer.SumOf(ctx, s.PathOf(file.name))})
		}
	}
	return f.Inputs.NoteTable(r.command, table)
}
