package run

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"io"
	"path/filepath"

	"lanjobs/cli/commands/run/series"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/node/web/itemtable"
	"lanjobs/task"
)

// rowPrinter prints the cached output of every row of a --sync command: as plain text, JSON records or a CSV table.
type rowPrinter struct {
	executor    *Executor
	series      *series.Series
	table       *itemtable.Table // with -o csv
	out         *bufio.Writer
	sum         hash.Hash // with -o, hashes everything written to out
	buffer      []byte
	rowsPrinted int  // counts the calls of Print
	wasStreamed bool // a single command has run, and its output was already printed live
}

// printsAllRows reports whether the cached output of up-to-date rows is printed too, as with -k or -o. A single command prints it unless it
// is scheduled, or a second run would empty the file that stdout is redirected to.
func (e *Executor) printsAllRows(s *series.Series) bool {
	isSingleCommand := s.IsSingle() && e.launcher == nil
	return s.Rows != nil && (e.hidesAttempts() || isSingleCommand)
}

// newRowPrinter returns a rowPrinter, or nil if only the output of the tasks that run now is printed.
func (e *Executor) newRowPrinter(s *series.Series) *rowPrinter {
	if !e.printsAllRows(s) {
		return nil
	}
	o := e.request.Output
	p := &rowPrinter{executor: e, series: s, buffer: make([]byte, 64<<10)}
	p.out = bufio.NewWriterSize(writerFunc(p.write), 64<<10)
	if o.Table || o.Records {
		p.sum = sha256.New()
	}
	if o.Table {
		p.table = &itemtable.Table{Columns: s.Rows.Columns, Headings: s.Rows.Headings, ForPrograms: true}
	}
	return p
}

type writerFunc func([]byte) (int, error)

func (w writerFunc) Write(b []byte) (int, error) { return w(b) }

// write hashes b and writes it to stdout. It looks up Screen.Stdout on every call, because the status line replaces that writer.
func (p *rowPrinter) write(b []byte) (int, error) {
	if p.sum != nil {
		p.sum.Write(b)
	}
	return follow.DataWriter{Out: p.executor.call.Screen.Stdout}.Write(b)
}

// AtEnd implements syncer.Printer. A table has the names of results, which may arrive after the output.
func (p *rowPrinter) AtEnd() bool { return p.table != nil }

// IsFailure implements syncer.Printer.
func (p *rowPrinter) IsFailure(facts []byte) bool { return follow.IsFailure(facts) }

// Flush implements syncer.Printer.
func (p *rowPrinter) Flush() error { return p.out.Flush() }

// Print implements syncer.Printer. With -o csv it only adds the row to the table, which finish prints.
func (p *rowPrinter) Print(row syncer.Outcome) error {
	p.rowsPrinted++
	o := p.executor.request.Output
	if !o.Table && !o.Records {
		return p.printText(row.Output)
	}
	ended := follow.Ended{State: task.ShardPending.String()}
	if row.Output != nil {
		if err := json.Unmarshal(row.Output.Metadata, &ended); err != nil {
			return fmt.Errorf("the record of --sync cannot be read: %w", err)
		}
	}
	if row.Failed {
		ended.State = task.ShardFailed.String()
	}
	ended.Stage, ended.Shard = p.series.Stage().Name, row.Index
	ended.Item = p.series.Files[row.Index]
	if o.Table {
		p.table.Add(p.tableRow(&ended, row))
		return nil
	}
	ended.Reason = cmp.Or(ended.Reason, row.Why)
	var stdout, stderr *io.SectionReader
	if row.Output != nil {
		stdout, stderr = row.Output.Stdout, row.Output.Stderr
	}
	return follow.WriteRecord(p.out, ended.Record, p.series.Rows.Columns, stdout, stderr)
}

// printText replays a row's cached stdout and stderr, unless it has none or they were already printed live.
func (p *rowPrinter) printText(a *syncer.RowOutput) error {
	if a == nil || p.wasStreamed {
		return nil
	}
	screen := p.executor.call.Screen
	if err := p.copy(p.out, screen.OutTTY, a.Stdout); err != nil || a.Stderr.Size() == 0 {
		return err
	}
	if err := p.out.Flush(); err != nil { // both streams may lead to one file, and must keep their order
		return err
	}
	return p.copy(screen.Stderr, screen.ErrTTY, a.Stderr)
}

func (p *rowPrinter) copy(to io.Writer, isTerminal bool, from io.Reader) error {
	_, err := io.CopyBuffer(&follow.Source{Sink: &follow.Sink{Out: to, TTY: isTerminal}}, from, p.buffer)
	return err
}

// tableRow builds a row of the -o csv table. Its last line of output comes from stdout, or preferably from stderr after a failure.
func (p *rowPrinter) tableRow(ended *follow.Ended, row syncer.Outcome) itemtable.Row {
	shard := fmt.Sprintf("%s/%d", ended.Stage, ended.Shard)
	r := itemtable.Row{Cells: []string{ended.Item}, State: ended.State, Machine: ended.NodeName, Shard: shard, Outputs: ended.Outputs}
	r.Note = cmp.Or(ended.Failure, row.Why)
	r.Stopped = task.StopReason(ended.Stopped)
	switch {
	case p.series.IsSingle():
		r.Cells = []string{shard}
	case len(p.table.Columns) > 0:
		r.Cells = task.SplitRow(ended.Item)
	}
	for _, path := range row.Results {
		name, _ := filepath.Rel(p.series.Into, path) // all results are below that folder
		r.Results = append(r.Results, filepath.ToSlash(name))
	}
	if row.Output == nil {
		return r
	}
	first, second := row.Output.Stdout, row.Output.Stderr
	if ended.Failure != "" {
		first, second = second, first
	}
	r.Seconds = &ended.Seconds
	r.Line = itemtable.LastLine(readTail(first), readTail(second))
	r.Line.Flaw = cmp.Or(ended.Incomplete, r.Line.Flaw)
	return r
}

// readTail returns the last itemtable.TailBytes of output.
func readTail(output *io.SectionReader) string {
	tail := make([]byte, min(output.Size(), itemtable.TailBytes))
	n, _ := output.ReadAt(tail, output.Size()-int64(len(tail))) // the run has read or written these bytes before
	return string(tail[:n])
}

// finish prints the table, if any, and flushes. incomplete is the error for a table with missing values. It does nothing if p is nil or
// the run was interrupted.
func (p *rowPrinter) finish() (incomplete, err error) {
	if p == nil || p.wasInterrupted() {
		return nil, nil
	}
	if p.table != nil {
		err = await.WriteTable(p.executor.call, p.out, p.table)
		incomplete = await.Incomplete(p.table)
	}
	return incomplete, cmp.Or(err, p.out.Flush())
}

// wasInterrupted reports whether some rows never reached Print, so that the output is incomplete.
func (p *rowPrinter) wasInterrupted() bool { return p.rowsPrinted < len(p.series.Files) }

// tableSum returns the checksum of all that was printed with -o, as a table or as records. It returns "" without -o, or if the run was
// interrupted.
func (p *rowPrinter) tableSum() task.Sum {
	if p == nil || p.sum == nil || p.wasInterrupted() {
		return ""
	}
	return task.Sum(hex.EncodeToString(p.sum.Sum(nil)))
}

func (p *rowPrinter) close() {
	if p.table != nil {
		p.table.Close()
	}
}
