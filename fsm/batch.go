package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"

	"lanjobs/task"
	"lanjobs/task/wire"
)

// Batch is one log entry: the time since the leader's previous entry, and a list of commands. The clock advances first, then reports and
// renewals are applied, then the leader's decisions.
type Batch struct {
	Elapsed  task.Millis // measured by the leader's Awake clock, 0 in its first entry, at most MaxElapsed
	Idle     task.Millis // time beyond Elapsed: counts for retention and join tokens, never for leases
	Wall     int64       // leader's wall clock, Unix milliseconds: for schedules, display and audit only
	Leader   task.NodeID
	Commands []Command
}

// MaxElapsed limits how far one batch moves the cluster clock: no lease ends because a leader was frozen for a while.
const MaxElapsed = 10 * task.Second

// Command is one change of the ledger. Each command type is declared next to its apply method.
type Command interface{ apply(*State) Result }

// Result is what a command did, for the leader to answer with. Err nil means accepted.
type Result struct {
	Err     *task.Problem
	Tokens  []task.Token  // Grant: one per shard, 0 = refused; RegisterNode: kept leases
	TTLs    []task.Millis // Renew: one per token, 0 = lost
	Codes   []string      // Report: one per report, "" = accepted
	Version uint64        // Checkpoint: its number; PutState: the key's version; on a conflict, the current value
	Job     task.JobID    // SubmitJob: the job, new or found; FireSchedule: the job made or to be made, "" = skipped
	Existed bool
	// Repeated means that the same request was applied before. The ledger no longer knows whether it created or changed something.
	Repeated bool
	// IDTaken means that the job was refused only because its id is in use. The leader may retry with another id.
	IDTaken bool
	// Schedule is set where a SubmitJob made or, with Existed, changed a schedule instead of a job.
	Schedule string
	Range    task.ShardRange // Cursor: what the shard works on from now on
}

// commands lists the command types by their number in the log. A number is never reused.
var commands = [...]Command{
	1:  &InitCluster{},
	2:  &Elected{},
	3:  &RegisterNode{},
	4:  &SetOnline{},
	5:  &SetNode{},
	6:  &SubmitJob{},
	7:  &CancelJob{},
	8:  &RetryJob{},
	9:  &CollectJobs{},
	10: &Grant{},
	11: &Renew{},
	12: &Report{},
	13: &Expire{},
	14: &Checkpoint{},
	15: &PutOutput{},
	16: &PutState{},
	17: &CreateToken{},
	18: &RemoveToken{},
	19: &AdmitNode{},
	20: &NewGeneration{},
	21: &FireSchedule{},
	22: &SkipSchedule{},
	23: &SetSchedule{},
	24: &SetQueue{},
	25: &SetJob{},
	26: &ExpireJob{},
	27: &Cursor{},
	28: &SplitShard{},
	29: &sameSubmit{},
	30: &AdmitClient{},
	31: &RemoveClient{},
	32: &RenewGossipKey{},
	33: &SetAlert{},
	34: &SetChannel{},
	35: &SetSilence{},
	36: &SetAlertRule{},
	37: &StartNotification{},
	38: &FinishNotification{},
	39: &PutResults{},
}

// numbers maps each command type to its index in commands.
var numbers = func() map[reflect.Type]uint64 {
	out := map[reflect.Type]uint64{}
	for n, c := range commands {
		out[reflect.TypeOf(c)] = uint64(n)
	}
	return out
}()

// batchVersion is the first byte of every log entry.
const batchVersion = 1

// ErrUnknownCommand means that an entry has a command that this binary does not know. It must stop applying: if it skipped the command, its
// state would differ from then on.
var ErrUnknownCommand = errors.New("log entry from a newer version of lanjobs")

// Encode returns the log entry of a batch.
func (b *Batch) Encode() []byte {
	c := wire.Codec{Data: append(make([]byte, 0, 256), batchVersion)}
	c.Fields(b)
	n := uint64(len(b.Commands))
	c.Uint64(&n)
	var last *SubmitJob
	for _, command := range b.Commands {
		if submit, ok := command.(*SubmitJob); ok {
			if submit.SameJob(last) {
				command = &sameSubmit{RequestID: submit.RequestID, Job: submit.Job, By: submit.By}
			} else {
				last = submit
			}
		}
		EncodeCommand(&c.Data, command)
	}
	return c.Data
}

// Code implements wire.Record. The commands follow behind.
func (b *Batch) Code(c *wire.Codec) { c.Fields(&b.Elapsed, &b.Idle, &b.Wall, &b.Leader) }

// EncodeCommand appends one command, so that a leader can measure a batch while it grows.
func EncodeCommand(buf *[]byte, command Command) {
	c := wire.Codec{Data: *buf}
	n := numbers[reflect.TypeOf(command)]
	c.Uint64(&n)
	c.Fields(command)
	*buf = c.Data
}

// DecodeBatch reads all of a batch before anything of it is applied. Its byte strings share the memory of data.
func DecodeBatch(data []byte) (*Batch, error) {
	if len(data) == 0 {
		return nil, wire.ErrDamaged
	}
	if data[0] != batchVersion {
		return nil, fmt.Errorf("%w (batch format %d)", ErrUnknownCommand, data[0])
	}
	c := wire.Codec{Data: data[1:], Reading: true}
	b := &Batch{}
	var n uint64
	c.Fields(b)
	c.Uint64(&n)
	var last *SubmitJob
	for i := uint64(0); i < n && c.Err == nil; i++ {
		var number uint64
		if c.Uint64(&number); c.Err != nil {
			break
		}
		if number >= uint64(len(commands)) || commands[number] == nil {
			return nil, fmt.Errorf("%w (command %d)", ErrUnknownCommand, number)
		}
		command := reflect.New(reflect.TypeOf(commands[number]).Elem()).Interface().(Command)
		c.Fields(command)
		switch submit := command.(type) {
		case *SubmitJob:
			last = submit
		case *sameSubmit:
			if last == nil {
				return nil, wire.ErrDamaged
			}
			command = &SubmitJob{RequestID: submit.RequestID, Job: submit.Job, By: submit.By, Spec: last.Spec, Digest: last.Digest}
		}
		b.Commands = append(b.Commands, command)
	}
	if c.Err == nil && len(c.Data) > 0 {
		c.Err = errors.New("bytes after the last command")
	}
	return b, c.Err
}

// sameSubmit is a SubmitJob in a log entry whose spec is that of the one before it.
type sameSubmit struct {
	RequestID task.RequestID
	Job       task.JobID
	By        string
}

func (*sameSubmit) apply(*State) Result { panic("fsm: DecodeBatch replaces it") }

// SameJob reports whether two commands submit the same spec.
func (c *SubmitJob) SameJob(o *SubmitJob) bool {
	return o != nil && bytes.Equal(c.Spec, o.Spec) && bytes.Equal(c.Digest, o.Digest)
}

// Level is the highest cluster level that this package applies. A release that adds a command, or applies one in another way, raises it.
const Level = 1

// LevelOf returns the cluster level that every member must have before a command may be in the log: a member of a lower level would stop at
// the command, or apply it in another way than the others. A command that came after level 1 has a method Level.
func LevelOf(c Command) int {
	if later, ok := c.(interface{ Level() int }); ok {
		return later.Level()
	}
	return 1
}
