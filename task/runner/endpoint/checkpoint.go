package endpoint

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/system/async"
)

func (e *Endpoint) lastCheckpoint() *task.Checkpoint {
	if cp := e.Backend.LastCheckpoint(e.Assignment); cp != nil {
		return cp
	}
	return files.LoadCheckpoint(e.Paths)
}

func (e *Endpoint) getCheckpoint(_ *http.Request) (any, error) {
	cp := e.lastCheckpoint()
	if cp == nil {
		return nil, nil
	}
	return versioned{cp.Seq, cp.Data}, nil
}

// putCheckpoint waits until a majority of the voters has stored a task's checkpoint. It then updates the local checkpoint file.
func (e *Endpoint) putCheckpoint(req *http.Request, data []byte) (any, error) {
	e.hasSaved.Store(true)
	var reply taskclient.CheckpointReply
	err := e.excusing(e.SignOfLife, func() (err error) {
		reply, err = e.SaveCheckpoint(req.Context(), taskclient.CheckpointRequest{Text: data, AtStop: req.URL.Query().Get("at_stop") == "1"})
		return err
	})
	if err != nil {
		return nil, err
	}
	e.saving.Lock()
	defer e.saving.Unlock()
	if reply.Seq > e.savedSeq {
		e.savedSeq = reply.Seq
		if err := files.SaveCheckpoint(e.Paths, e.Owner, &task.Checkpoint{Seq: reply.Seq, Data: data}); err != nil {
			e.Log.Warn("cannot write the checkpoint file of a task", "execution", e.info.ExecutionID, "error", err)
		}
	}
	return reply, nil
}

// explainLargeText adds to the refusal of a large checkpoint where the task can keep its data instead.
func (e *Endpoint) explainLargeText(put handler) handler {
	return func(req *http.Request) (any, error) {
		reply, err := put(req)
		if _, isLarge := errors.AsType[*http.MaxBytesError](err); !isLarge {
			return reply, err
		}
		hint := "save the data in a file, and name that file in the key checkpoint_files"
		if e.info.Workdir != e.info.Dir {
			hint = "save the data in a file in the workdir, and use the file's name as the checkpoint"
		}
		return nil, task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the text of a checkpoint can have at most %d bytes", task.MaxCheckpointBytes), hint)
	}
}

// checkpointFileEvery is the time between two looks at the file LANJOBS_CHECKPOINT.
const checkpointFileEvery = time.Second

// WatchCheckpointFile starts watchCheckpointFile, unless an earlier call has. A very short task need not pay for that.
func (e *Endpoint) WatchCheckpointFile() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.closed && !e.watchesFile && e.Assignment.Checkpoint == nil {
		e.wg.Go(e.watchCheckpointFile)
	}
	e.watchesFile = true
}

// watchCheckpointFile tells the leader if the file LANJOBS_CHECKPOINT exists although the task has saved no checkpoint. It waits for a second
// look, because a task may write the file and pass it to lanjobs task checkpoint at once.
func (e *Endpoint) watchCheckpointFile() {
	wasThere := false
	for async.Sleep(e.ctx, e.Clock, checkpointFileEvery) && !e.hasSaved.Load() {
		_, err := os.Lstat(e.Paths.Checkpoint)
		isThere := err == nil
		if wasThere && isThere && !errors.Is(e.Backend.NoteCheckpointFile(e.ctx, e.Assignment), task.ErrNoLeader) {
			return
		}
		wasThere = isThere
	}
}
