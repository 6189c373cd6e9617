package output

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// logPipeBytes is how many bytes of log lines may wait for a slow disk. Further lines are dropped and counted.
const logPipeBytes = 256 << 10

// Pipe writes the lines of a log in the background. Its callers never wait: the log is often on the disk that hangs, and killing a task or
// renewing a lease must not wait for a log line.
type Pipe struct {
	clock task.Clock
	lines async.Queue[byte]
	lost  atomic.Int64 // lines dropped since the last write
}

func NewPipe(to io.Writer, clock task.Clock) *Pipe {
	p := &Pipe{clock: clock}
	p.lines.Limit = logPipeBytes
	p.lines.Handle = func(lines []byte) {
		if lost := p.lost.Swap(0); lost > 0 {
			lines = fmt.Appendf(lines, "%d lines of the log are missing here, because writing the log was too slow\n", lost)
		}
		_, _ = to.Write(lines) // a failure to write the log cannot be logged
	}
	return p
}

// Write implements io.Writer. Each call must pass whole lines.
func (p *Pipe) Write(line []byte) (int, error) {
	if !p.lines.Add(line...) {
		p.lost.Add(1)
	}
	return len(line), nil
}

// Flush waits until all lines are written or the timeout has passed.
func (p *Pipe) Flush(timeout time.Duration) {
	async.WaitFor(context.Background(), p.clock, timeout, p.lines.Idle())
}
