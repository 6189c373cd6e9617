package transport

import "lanjobs/task"

// MethodReadLogs reads the output of many attempts from the node that ran them.
const MethodReadLogs Method = "log.read_many"

// LogsRequest asks for pieces of several logs. Their Hold and Limit are ignored.
type LogsRequest struct {
	Logs  []LogRequest
	Limit int // the bytes of all pieces together
}

// LogsReply has the pieces in the order of the request. It ends early when the limit is reached.
type LogsReply struct{ Logs []LogAnswer }

// LogAnswer is a piece of a log, unless the node cannot read that log.
type LogAnswer struct {
	Piece  LogReply
	Failed bool `codec:",omitempty"`
	// CanWatch means that the task runs, and that the node accepts its log in a WatchLogsRequest.
	CanWatch bool `codec:",omitempty"`
}

// HasNews reports whether the answer has output, a gap, or the end of the log.
func (a *LogAnswer) HasNews() bool {
	return len(a.Piece.Data) > 0 || a.Piece.Dropped > 0 || a.Piece.Done
}

// MethodWatchLogs returns when one of the listed running attempts has printed more or has ended, and at the latest after a given time.
const MethodWatchLogs Method = "log.watch"

// WatchLogsRequest names the logs by Execution, Stream and From. The reply is an Ack.
type WatchLogsRequest struct {
	Logs []LogRequest
	Hold task.Millis
}

// Cut reports whether a piece is the last one of a log that is not marked as complete. On the machine that ran it, the log of a task that
// has printed nothing has no such mark.
func (r *LogReply) Cut(ofCopy bool) bool {
	needsMark := r.Next > 0 || ofCopy
	return r.Done && !r.Ended && needsMark
}
