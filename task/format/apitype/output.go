package apitype

import (
	"strconv"
	"time"

	"lanjobs/task"
)

// OutputPage is a part of the output of a job.
type OutputPage struct {
	Records []OutputRecord `json:"records"`
	Next    string         `json:"next"`            // pass it as after, with the same other parameters, to get what follows
	More    bool           `json:"more,omitempty"`  // the next page is ready; otherwise pause before asking for it
	Done    bool           `json:"done,omitempty"`  // this is the last page
	Waits   string         `json:"waits,omitempty"` // why some output cannot be read now
	// Blocked means that the stream cannot go on until that output arrives, or a request has give_up=1.
	Blocked bool `json:"blocked,omitempty"`
	// Offset is set if the request names an attempt. It is the offset in its log that follows the bytes of this page.
	Offset int64 `json:"offset,omitempty"`
}

// OutputRecord is one fact about the output of a job. It belongs to an attempt, whose fence is unique.
type OutputRecord struct {
	Kind    OutputKind `json:"kind"`
	Stage   string     `json:"stage"`
	Shard   int        `json:"shard"`
	Attempt int        `json:"attempt,omitempty"`
	Fence   task.Fence `json:"fence,omitempty"` // 0 at the end of a shard that has no attempt

	Stream string `json:"stream,omitempty" codec:",omitempty"` // stdout or stderr; empty if both are read together
	Data   []byte `json:"data,omitempty" codec:",omitempty"`
	Whole  bool   `json:"whole,omitempty" codec:",omitempty"` // Data is all that the attempt has printed to this stream
	// Found replaces Data in a search. No route serves such a stream.
	Found []FoundLine `json:"-" codec:"-"`

	Cause   OutputCause   `json:"cause,omitempty" codec:",omitempty"`   // of a gap; at the end of a shard, why its attempt's output may not be exactly its own
	Bytes   int64         `json:"bytes,omitempty" codec:",omitempty"`   // the size of a gap, if it is known
	Problem *task.Problem `json:"problem,omitempty" codec:",omitempty"` // why a log cannot be read

	State    string `json:"state,omitempty" codec:",omitempty"`    // of the attempt or shard that ends
	Replaced bool   `json:"replaced,omitempty" codec:",omitempty"` // no shard will name this attempt
	Note     string `json:"note,omitempty" codec:",omitempty"`     // for people: that the output comes from a copy, or which job has done a skipped shard
	DoneIn   *int   `json:"done_in,omitempty" codec:",omitempty"`  // as in BatchView; the attempt is one of that shard
	// Printed is set if only the first Printed.Bytes of the attempt's standard output count. With CauseCurrentItem, the reader has got more.
	Printed *task.Printed `json:"printed,omitempty" codec:",omitempty"`
	// Start and FailedBatch are as in BatchView, at the end of a shard.
	Start       int64            `json:"start,omitempty" codec:",omitempty"`
	FailedBatch *task.ShardRange `json:"failed_batch,omitempty" codec:",omitempty"`
}

// OutputKind is the type of an OutputRecord.
type OutputKind string

// The values of OutputKind.
const (
	OutputBytes      OutputKind = "bytes"
	OutputGap        OutputKind = "gap"         // output is missing here
	OutputAttemptEnd OutputKind = "attempt_end" // the attempt has no further bytes or gaps
	// OutputShardEnd names the attempt that counts for a shard. These records come in the order of the list, each after the end of its attempt.
	OutputShardEnd OutputKind = "shard_end"
)

// OutputCause says why output is missing, or may not be that of a shard's work.
type OutputCause string

// The causes of a gap.
const (
	CauseDropped    OutputCause = "dropped"    // the machine dropped the middle of the log before it was read
	CauseCut        OutputCause = "cut"        // the log is not marked as complete
	CauseUnreadable OutputCause = "unreadable" // no machine with the log answers
	CauseShortCopy  OutputCause = "short_copy" // the machine that ran the attempt does not send the rest, and no copy has it
	CauseNoLog      OutputCause = "no_log"     // the attempt never started, or its log was deleted
)

// IsLoss reports whether output is missing that another attempt would probably bring.
func (c OutputCause) IsLoss() bool {
	return c == CauseCut || c == CauseUnreadable || c == CauseShortCopy || c == CauseNoLog
}

// The causes at the end of a shard.
const (
	CauseSkipped     OutputCause = "skipped"      // an earlier job has done the work
	CauseResumed     OutputCause = "resumed"      // the attempt began at a checkpoint, and an earlier one may have printed the beginning
	CauseBuffered    OutputCause = "buffered"     // the attempt finished the items and was then killed, perhaps with their output in a buffer
	CauseCurrentItem OutputCause = "item_in_hand" // the attempt finished the items, and began another one that ran again
)

// Name returns the stage and number of the record's shard, as in main/3.
func (r *OutputRecord) Name() string { return r.Stage + "/" + strconv.Itoa(r.Shard) }

// FoundOutput is the result of a text search in a job's output.
type FoundOutput struct {
	Lines []OutputLine `json:"lines"`          // sorted by stage, shard and attempt
	More  bool         `json:"more,omitempty"` // the search stopped at the result limit
	Note  string       `json:"note,omitempty"` // tells the user which output could not be searched
}

// OutputLine is a line of an attempt's output.
type OutputLine struct {
	Stage   string    `json:"stage"`
	Shard   int       `json:"shard"`
	Attempt int       `json:"attempt"`
	Offset  int64     `json:"offset"` // the line's byte offset, usable as the from parameter of a log request
	Time    time.Time `json:"time"`
	Text    string    `json:"text"`
}

// LogProblem is the error for a log request if the machine with the log is unreachable. For a failed attempt it includes the last
// lines of output, which the cluster stores separately.
type LogProblem struct {
	task.Problem
	Tail string `json:"tail,omitempty"`
}

// FoundLine is a line of task output that matches a search.
type FoundLine struct {
	Execution task.ExecutionID
	Offset    int64
	Time      int64 // cluster time in Unix milliseconds
	Text      string
}
