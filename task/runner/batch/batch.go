package batch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/workspace"
)

// Stage is what a Dealer must know about the stage of its task.
type Stage struct {
	List     bool `json:",omitempty"` // the positions are those of items, not numbers
	MustAsk  bool `json:",omitempty"` // the task has no other way to learn its items
	Travel   bool `json:",omitempty"` // each item is a file that must be fetched
	OwnFiles bool `json:",omitempty"` // each item has further files that must be fetched

	InOrder bool   `json:",omitempty"` // the output of each item must be printed exactly once
	Script  script `json:",omitzero"`  // only with InOrder

	NewVars []string `json:",omitempty"` // as in the spec; they say which parts of cells each item has
}

// StageOf returns the Stage for a spec.
func StageOf(s *task.StageSpec, reader task.Reader) Stage {
	asks := s.Size > 0 && !s.TakesAllItems()
	stage := Stage{List: s.Size > 0, MustAsk: asks, Travel: asks && s.ItemsTravel(), OwnFiles: asks && s.HasOwnFiles(), NewVars: s.NewVars}
	if reader == task.ReaderInOrder && (s.Size > 0 || s.Range != nil) {
		stage.InOrder, stage.Script = true, scriptOf(s)
	}
	return stage
}

// Config connects a Dealer to its attempt.
type Config struct {
	Stage
	Range     *task.ShardRange // nil if the shard has a single item
	Paths     files.Paths
	Workspace *workspace.Workspace // nil if the attempt transfers no files
	Carrier   workspace.Carrier
	Ask       func(context.Context, task.Step) (task.Handout, error) // asks the leader
	Outputs   func() ([]task.KV, error)                              // reads the task's LANJOBS_OUTPUT file; an error fails the item
	ItemVars  func(item string) []task.KV
	Spelled   func(item string) string // the name that a file of a shared folder has on this machine
	Resumed   bool                     // the node has restarted since the task started

	Written    func(position int64) (bytes int64, known bool) // how much standard output the task has written before an item
	Killed     func(position int64) bool                      // the kernel has killed a process of an item for lack of memory
	Told       func(position int64) bool                      // a stop may have cut an item short
	ReadScript func(name string) string
}

// Dealer hands out the items of one attempt.
type Dealer struct {
	cfg Config
	mu  sync.Mutex // held for a whole request
	hand
}

// hand is how far the task has come.
type hand struct {
	Holds    bool // the ledger has given it an item
	Position int64
	End      int64 // of the shard's range, as the leader last told it; it never grows
	Item     string
	Request  task.RequestID // the last that asked for Item
	Fetched  bool
	// BorrowedFiles are in the directory for this item alone.
	BorrowedFiles []string `json:",omitempty"`
	Received      bool     // the task has got the answer
	Stdout        printing `json:",omitzero"`
	// Trouble is why the task's last request failed.
	Trouble *task.Outcome
}

// New returns the Dealer of an attempt.
func New(cfg Config) *Dealer {
	d := &Dealer{cfg: cfg}
	if !cfg.Resumed {
		return d
	}
	if text, err := files.ReadRegular(cfg.Paths.Item, 2*task.MaxSpecBytes); err != nil || json.Unmarshal(text, &d.hand) != nil {
		d.hand = hand{}
	}
	d.tellWorkspace()
	return d
}

func (d *Dealer) store() {
	text, _ := json.Marshal(d.hand)                     // cannot fail
	_ = files.WriteWhole(d.cfg.Paths.Item, text, 0o600) // only a restart needs the file
}

func (d *Dealer) tellWorkspace() {
	if w := d.cfg.Workspace; w != nil && d.Holds && d.cfg.List {
		w.SetItem(d.cfg.ItemVars(d.shown()))
	}
}

// shown returns the item as the task gets it.
func (d *Dealer) shown() string {
	switch {
	case !d.cfg.List:
		return strconv.FormatInt(d.Position, 10)
	case d.cfg.Travel && strings.HasPrefix(d.Item, "-"): // programs would mistake the file name for a flag
		return "./" + d.Item
	}
	return d.cfg.Spelled(d.Item)
}

// Next finishes the current item and passes the following one to answer. It does not call answer if none is left, or if the task must
// stop. request, which may be empty, tells a repeated request from a new one.
func (d *Dealer) Next(ctx context.Context, request task.RequestID, answer func(item string) error) (err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	defer func() {
		d.Trouble = d.troubleOf(err)
		d.store()
	}()
	if d.cfg.Range == nil {
		return task.NewProblem(task.ErrInvalid, "lanjobs task next: this task has only one item; add size to shards", `as in shards: {files: ["in/*.wav"], size: 50}`)
	}
	if repeated := request != "" && request == d.Request; !d.Holds || d.Received && !repeated {
		if more, err := d.advance(ctx); err != nil || !more {
			return err
		}
	}
	d.Request, d.Received = request, false
	d.store()
	if _, err := os.Stat(d.cfg.Paths.Stop); err == nil {
		return nil
	}
	if (d.cfg.Travel || d.cfg.OwnFiles) && !d.Fetched {
		d.BorrowedFiles, err = d.cfg.Workspace.FetchItem(ctx, d.cfg.Carrier, d.cfg.Paths.Incoming, d.Position)
		if err != nil {
			return err
		}
		d.Fetched = true
	}
	d.Received = answer(d.shown()) == nil
	return nil
}

// advance tells the ledger that the current item is finished, and takes the following one. It returns false if there is none. The results
// of the last item are saved when the task ends, so that a failure after it has an item to blame.
func (d *Dealer) advance(ctx context.Context) (more bool, err error) {
	step := task.Step{Position: d.cfg.Range.Start}
	if d.Holds {
		step.Position = d.Position + 1
		if step.Position >= d.End {
			return false, nil
		}
		if d.cfg.Killed(d.Position) { // the attempt ends as out of memory, with this as its current item
			return false, nil
		}
		if d.cfg.Told(d.Position) { // the item stays the current one, so it runs again
			return false, nil
		}
		if step.Outputs, err = d.cfg.Outputs(); err != nil {
			return false, err
		}
	}
	var got task.Handout
	ask := func(ctx context.Context, results []task.File, keepers []task.NodeID) (err error) {
		step.Results, step.Keepers = results, keepers
		if got, err = d.cfg.Ask(ctx, step); err == nil && step.Position >= got.Range.End {
			return errTakenOver
		}
		return err
	}
	if w := d.cfg.Workspace; w != nil && d.Holds {
		err = w.FinishItem(ctx, d.cfg.Carrier, ask)
	} else {
		err = ask(ctx, nil, nil)
	}
	if errors.Is(err, errTakenOver) {
		d.End = got.Range.End
		return false, nil
	}
	if err == nil && d.Holds {
		err = d.clearAway()
	}
	if err != nil {
		return false, err
	}
	d.hand = hand{Holds: true, Position: step.Position, End: got.Range.End, Item: got.Item, Stdout: d.Stdout}
	if d.cfg.InOrder {
		d.measure()
	}
	d.tellWorkspace()
	if w := d.cfg.Workspace; w != nil {
		w.NoteItemInputs()
	}
	return true, nil
}

var errTakenOver = errors.New("another task has taken over the rest")

// clearAway removes what belongs to a finished item.
func (d *Dealer) clearAway() error {
	if w := d.cfg.Workspace; w != nil {
		w.DropItem(d.BorrowedFiles)
	}
	if err := os.Truncate(d.cfg.Paths.Output, 0); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// troubleOf returns how an attempt must end whose task gives up after an error of Next. It returns nil for nil.
func (d *Dealer) troubleOf(err error) *task.Outcome {
	if ended, is := errors.AsType[*workspace.Ended](err); is {
		return &ended.Outcome
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, task.ErrNoLeader), errors.Is(err, task.ErrStaleFence), errors.Is(err, context.Canceled):
		return &task.Outcome{End: task.EndLeaseLost, Message: unanswered}
	case d.cfg.Workspace != nil && d.cfg.Workspace.FailsPermanently(err):
		return &task.Outcome{End: task.EndExited, ExitCode: task.DataError, Message: task.OneLine(err.Error())}
	}
	return &task.Outcome{End: task.EndBadResults, Message: task.OneLine(err.Error())}
}

const unanswered = "it got no answer when it asked for its next item"

// Judge corrects the outcome of a task that has exited. succeeded says whether its exit code means success, and stop why it was told to
// stop, if it was.
func (d *Dealer) Judge(o task.Outcome, succeeded bool, stop task.StopReason) task.Outcome {
	d.mu.Lock()
	defer d.mu.Unlock()
	didAllAtOnce := !d.Holds && !d.cfg.MustAsk
	gotLastItem := d.Received && d.Position+1 >= d.End
	finished := didAllAtOnce || gotLastItem
	switch {
	case o.End != task.EndExited:
	case d.Trouble != nil:
		o.End = d.Trouble.End
		o.ExitCode = cmp.Or(d.Trouble.ExitCode, o.ExitCode)
		o.Message = d.Trouble.Message
		o.Wait = d.Trouble.Wait
	case !succeeded || finished:
	case stop != "":
		o.End, o.Message = stop.End(), task.StoppedMessage(stop)
	case !d.Holds:
		o.End, o.Message = task.EndBadResults, fmt.Sprintf("exit %d, but it never asked for an item. With shards.size, write: %s", o.ExitCode, loopOn(runtime.GOOS))
	case !d.Received:
		o.End, o.Message = task.EndLeaseLost, unanswered
	default:
		o.End, o.Message = task.EndBadResults, fmt.Sprintf("exit %d, but items were left: call lanjobs task next until it has no more", o.ExitCode)
	}
	return o
}

// loopOn returns the loop over the items for the usual shell of a system.
func loopOn(goos string) string {
	if goos == "windows" {
		return "while ($f = lanjobs task next) { … }"
	}
	return "while f=$(lanjobs task next); do …; done"
}
