package chaostest

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Work is a kind of job, and the name of these jobs.
type Work string

// The values of Work.
const (
	Steps     Work = "steps"       // shards that save checkpoints, and add words to a list that they share
	Moving    Work = "moving"      // like Steps, with on_slow: move; in each job another machine is far slower
	Appending Work = "appending"   // shards that append to RowsFile between their checkpoints, which include that file
	Files     Work = "files"       // two stages whose inputs and results travel
	Batches   Work = "batches"     // shards that ask for one item after the other
	Closing   Work = "closing"     // shards and batches that close a half-written result at SIGTERM, and exit with 0
	Burst     Work = "burst"       // hundreds of shards that end at once, so that machines get them ahead of time
	List      Work = "list"        // shards with the lines of a list that is committed in parts
	Printing  Work = "printing"    // lists and batches whose output somebody waits for, with run -k
	Cards     Work = "cards"       // shards that need half of a GPU
	Hungry    Work = "hungry"      // shards that need more memory than SmallMachine has
	Picky     Work = "picky"       // shards that fail at once on BrokenMachine
	Backup    Work = "backup"      // a preparation, its work and a cleanup; the job is cancelled once, and then retried
	Tended    Work = "tended"      // shards that hang; their owner does each Action to them
	Exec      Work = task.ExecName // a command beside a task of Tended
	Scheduled Work = "scheduled"   // a schedule with a run every Period
	Follower  Work = "follower"    // a schedule with a run after each job of Cards
)

const (
	// Period is the time between two planned runs of Scheduled.
	Period = 2 * time.Second
	// Tick is the least time between two lines of a task that say Acts.
	Tick = 100 * time.Millisecond
	// Slots is how many tasks a machine runs at once.
	Slots = 8
	// ShardsPerCard is how many shards of Cards fit on a machine with a GPU.
	ShardsPerCard = 2
	// RowsFile is the file to which a task of Appending appends.
	RowsFile = "rows.txt"
	// RequestLabel is the label of a job that names the request which submitted it.
	RequestLabel = "request"
)

// Verb says what a Line is about, and what its Name and N mean.
type Verb string

// What tasks say. They name each request before they send it, and again when it is confirmed.
const (
	Starts    Verb = "start"     // N is the checkpoint that it got, or 0
	Acts      Verb = "tick"      // it is alive
	Saving    Verb = "saving"    // checkpoint N
	Saved     Verb = "saved"     // checkpoint N
	Adding    Verb = "adding"    // the word Name
	Added     Verb = "added"     // the word Name
	Finds     Verb = "finds"     // the last stage finds the words Name, with commas, in the list
	Makes     Verb = "makes"     // it begins the result Name
	Cuts      Verb = "cuts"      // it has got SIGTERM, and closes the result Name before that is whole
	Finishing Verb = "finishing" // the item whose result is Name
	Finished  Verb = "finished"  // the item whose result is Name
	Reads     Verb = "reads"     // it got the result Name of the stage before, which fence N has made
	Grows     Verb = "grows"     // it begins to use more memory than its machine has
	Survives  Verb = "survives"  // the kernel has not killed it for that
	Fails     Verb = "fails"     // it exits with code 1, because its machine is broken
	Prepares  Verb = "prepares"  // it has done the work of PreparingStage
	CleansUp  Verb = "cleans-up" // it has done the work of CleanupStage
	Hangs     Verb = "hangs"     // it has written FenceFile and half of its result; N is its process id
	Outlasts  Verb = "outlasts"  // it has hung for OutlastsAfter
	Visits    Verb = "visits"    // it is an exec for fence N, and FenceFile has the text Name
	RunsAt    Verb = "runs-at"   // it is the run for the Unix time N
	RunsAfter Verb = "runs-after"
)

// What the test says.
const (
	Begins   Verb = "begins"    // the fault Name on Machine
	Applied  Verb = "applied"   // the fault Name has done its harm, and is undone
	Thaws    Verb = "thaws"     // all processes of Machine were frozen, and go on now
	CaughtUp Verb = "caught-up" // Machine has got a long list while its link was slow
	Votes    Verb = "votes"     // a status lists Machine, which is firewalled, as a voter
	Ended    Verb = "ended"     // the job Name, of Backup, has ended
	Asks     Verb = "asks"      // for the Action Name on a shard; for Rerun, N is the fence that has succeeded
	Gets     Verb = "gets"      // the confirmation of what Asks has named
	Measures Verb = "measures"  // the live facts of fence N name the process Name
	Keeps    Verb = "keeps"     // it has fetched the half result of the cancelled fence N
	Calm     Verb = "calm"      // the last fault is over
)

// Line is one thing that a task or the test has said. Those of the test have no fence.
type Line struct {
	At      time.Time // when the test read it, which may be late
	Verb    Verb
	Work    Work
	Job     task.JobID
	Stage   string
	Shard   int
	Fence   task.Fence
	Machine string
	Name    string
	N       int64
}

// shardID names a shard.
type shardID struct {
	job   task.JobID
	stage string
	n     int
}

func (s shardID) String() string { return fmt.Sprintf("%s/%s/%d", s.job, s.stage, s.n) }

func (l Line) shard() shardID { return shardID{l.Job, l.Stage, l.Shard} }

// exclusiveWork names what only one attempt at a time may work on.
func (l Line) exclusiveWork() shardID {
	if l.Work == Backup {
		return shardID{job: l.Job}
	}
	return l.shard()
}

// Submit is a request for a job, which the test has sent until it was answered, and sometimes again.
type Submit struct {
	Request string
	Answers []task.JobID
	Want    map[string]task.Sum // the checksum of each result's payload, computed from the inputs
}

// Result is a result file, an output or the bare success of a shard, as it was fetched after the last fault.
type Result struct {
	Job     task.JobID
	Name    string
	Fence   task.Fence // of the attempt that has made it
	Payload task.Sum
	// Listed is the checksum that the cluster gives for the file, and Fetched that of its bytes. Both are empty if there is no file.
	Listed, Fetched task.Sum
}

// Replica is what one machine has at the end.
type Replica struct {
	Machine string
	Index   uint64 // of the last entry in its ledger
	Digest  string // of its ledger
	Audit   []task.Event
}

// History is the record of a run.
type History struct {
	Began     time.Time // before the first job was submitted
	Lines     []Line    // in the order in which they were written
	Submits   []Submit
	Printouts []Printout
	Crashes   []string // panics, and nodes that ended by themselves
	// Stuck has what the cluster refused, or did not do although the test waited for minutes. The run ends there, without the rest.
	Stuck []string

	Jobs     []apitype.JobView
	Shards   map[task.JobID][]apitype.ShardView // the shards of Moving and Hungry, with their attempts
	Results  []Result
	Replicas []Replica
	Left     []string // processes and files that have outlived their attempts or their nodes
}

// SumOf returns the checksum of data.
func SumOf(data []byte) task.Sum {
	sum := sha256.Sum256(data)
	return task.Sum(hex.EncodeToString(sum[:]))
}

// Mix is the work of a stage of Files. Each byte of the result depends on the input and on the key.
func Mix(input, key []byte) []byte {
	out, sum := make([]byte, len(input)), sha256.Sum256(key) // so that every byte of the key counts
	for i, b := range input {
		out[i] = b + sum[i%len(sum)]
	}
	return out
}

// Row returns what step n of Appending appends. Steps count from 1.
func Row(n int64) string { return fmt.Sprintf("this is row %d\n", n) }

// Sign returns the content of a result: a line with the fence of the attempt, and the payload.
func Sign(fence task.Fence, payload []byte) []byte {
	return append(fmt.Appendf(nil, "%d\n", uint64(fence)), payload...)
}

// Unsign undoes Sign. The fence is 0 if the content has none.
func Unsign(content []byte) (fence task.Fence, payload []byte) {
	first, payload, _ := bytes.Cut(content, []byte("\n"))
	n, _ := strconv.ParseUint(string(first), 10, 64)
	return task.Fence(n), payload
}
