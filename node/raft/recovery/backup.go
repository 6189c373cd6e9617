package recovery

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/legacy"
	"lanjobs/task/spec/adopt"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// Pack encodes a backup as one line of JSON metadata, followed by a snapshot of the ledger.
func Pack(head transport.BackupHead, snapshot *fsm.Snapshot, generation uint64) ([]byte, error) {
	// The snapshot may have hundreds of megabytes, so it is written twice instead of being copied.
	from, to := io.Pipe()
	go func() { to.CloseWithError(snapshot.Write(to)) }()
	defer from.Close()
	sum := sha256.New()
	read := &io.LimitedReader{R: io.TeeReader(from, sum), N: math.MaxInt}
	s, err := snapshot.ReadNext(read) // verify the backup now, not when it is needed
	if err == nil {
		_, err = io.Copy(io.Discard, read)
	}
	if err != nil {
		return nil, fmt.Errorf("the new backup cannot be read back: %w", err)
	}
	if s.Cluster.ID != head.ClusterID {
		return nil, task.NewProblem(task.ErrNoLeader, "this machine has not received the cluster's state yet: no backup was made.", "Try again when "+paste.Command("lanjobs status")+" shows a leader.")
	}
	head.Index = s.Index
	head.Generation = max(s.Cluster.Generation, identity.GenerationNumber(generation))
	head.Level = s.Nodes.Level()
	head.Digest = hex.EncodeToString(sum.Sum(nil))
	line, err := json.Marshal(head)
	if err != nil {
		return nil, err
	}
	backup := bytes.NewBuffer(slices.Grow(append(line, '\n'), int(math.MaxInt-read.N)))
	err = snapshot.Write(backup)
	return backup.Bytes(), err
}

// digestOf returns the checksum that a backup of a state would have.
func digestOf(state *fsm.State) (string, error) {
	sum := sha256.New()
	err := state.Snapshot().Write(sum)
	return hex.EncodeToString(sum.Sum(nil)), err
}

// read decodes a backup and verifies its checksum.
func read(plain []byte) (*transport.BackupHead, *fsm.State, error) {
	head, data, err := transport.SplitBackup(plain)
	if err != nil {
		return nil, nil, err
	}
	if sum := sha256.Sum256(data); hex.EncodeToString(sum[:]) != head.Digest {
		return nil, nil, task.NewProblem(task.ErrInvalid, "the state in the backup does not match its checksum.", "Use another backup file.")
	}
	state, err := decode(head, data)
	if errors.Is(err, fsm.ErrUnknownCommand) {
		return nil, nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("the backup was made by lanjobs %s and has data that this version does not know: nothing was changed.", head.Version),
			"Use that version or a newer one: "+paste.Command("lanjobs help upgrade"))
	}
	if err != nil {
		return nil, nil, task.NewProblem(task.ErrInvalid, "the state in the backup cannot be read: "+err.Error(), "Use another backup file.")
	}
	if state.Cluster.ID == "" || state.Cluster.ID != head.ClusterID {
		return nil, nil, task.NewProblem(task.ErrInvalid, "the backup does not contain the state of the cluster that it names.", "Use another backup file.")
	}
	return head, state, nil
}

// decode reads the state in a backup. It first converts a state of version 0.0.1, which it can recognise only by the header's level.
func decode(head *transport.BackupHead, data []byte) (_ *fsm.State, err error) {
	if task.RetiredLevel(head.Level) {
		if data, err = legacy.Snapshot(data); err != nil {
			return nil, err
		}
	}
	return fsm.Decode(data)
}

// Check reads the state of a backup and describes it without restoring it.
func Check(plain []byte) (*transport.RestoreView, error) {
	head, state, err := read(plain)
	if err != nil {
		return nil, err
	}
	return restoreView(head, state), nil
}

// restoreView summarises a backup, including the machines and clients to which it gives access.
func restoreView(head *transport.BackupHead, state *fsm.State) *transport.RestoreView {
	return &transport.RestoreView{BackupHead: *head, Jobs: state.Jobs.Live(), Machines: machinesIn(state), Clients: clientsIn(state), Tokens: len(state.Tokens),
		Schedules: SchedulesIn(state), FinishedJobs: state.Jobs.Len() - state.Jobs.Live(), NewestJobs: newestJobs(state), MissingFiles: missingFiles(state),
		Unfetched: unfetchedJobs(state, func(task.Sum) bool { return true }), NewDefaults: adopt.Notice(state.Schedules.Specs(), task.MaxSchedules)}
}

// SchedulesIn returns the names of a state's schedules.
func SchedulesIn(state *fsm.State) []string {
	return task.Map(state.Schedules.All(), func(s *fsm.Schedule) string { return s.Name })
}

// newestJobs returns RestoreView.NewestJobs.
func newestJobs(state *fsm.State) (jobs []transport.BackupJob) {
	const few = 5
	state.Jobs.NewestFirst(func(j *fsm.Job) bool {
		jobs = append(jobs, transport.BackupJob{ID: j.ID, Name: j.Spec.Name, State: j.State, Submitted: time.UnixMilli(j.Submitted).UTC()})
		return len(jobs) < few
	})
	return jobs
}

// missingFiles returns the RestoreView.MissingFiles of a state, which holds only small files itself.
func missingFiles(state *fsm.State) (missing []transport.MissingFiles) {
	for _, s := range state.Schedules.All() {
		missing = append(missing, transport.NewMissingFiles(s.Name, "", s.Spec.StoredFiles()))
	}
	for j := range state.Jobs.Each {
		if !j.State.Final() {
			missing = append(missing, transport.NewMissingFiles("", j.ID, j.Spec.StoredFiles()))
		}
	}
	return transport.StillMissing(missing, nil)
}
