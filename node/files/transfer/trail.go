package transfer

import (
	"errors"
	"maps"
	"slices"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

// searchPause is the least time between two searches of one download that find nothing. It allows a second one within retryFor.
const searchPause = retryFor - time.Second

// trail is what one download has learned about its sources. It lasts over all retries.
type trail struct {
	keepers  func(task.Sum) []task.NodeID
	outcomes map[task.NodeID]error // of the last download from each machine

	holders    []task.NodeID // what the last search has found
	maySearch  bool          // if not, only the machines that probably have a file are asked
	nextSearch time.Duration // by Clock.Awake
	peers      []task.NodeID // machines that want the same file
	guide      task.NodeID   // the holder that names the peers. With those of every holder, they would soon be all machines
}

func newTrail(keepers func(task.Sum) []task.NodeID) *trail {
	return &trail{keepers: keepers, outcomes: map[task.NodeID]error{}}
}

// tried returns the machines from which a download was begun.
func (t *trail) tried() []task.NodeID { return slices.Sorted(maps.Keys(t.outcomes)) }

// mayDeliver reports whether a machine's last download, if any, succeeded or was only damaged. After damage, it has checked its copies.
func (t *trail) mayDeliver(id task.NodeID) bool {
	return t.outcomes[id] == nil || errors.Is(t.outcomes[id], filestore.ErrWrongSum)
}

// hasFailed reports whether the last download from a machine broke, and did not only have to wait.
func (t *trail) hasFailed(id task.NodeID) bool {
	return !t.mayDeliver(id) && !errors.Is(t.outcomes[id], task.ErrConflict)
}

// noteSearch notes the outcome of an inquiry that has ended.
func (t *trail) noteSearch(in *inquiry) {
	if len(in.holders) == 0 {
		t.nextSearch = in.Clock.Awake() + searchPause
		return
	}
	t.holders = in.holders
}

// notePeers takes the peers from the answers so far.
func (t *trail) notePeers(in *inquiry, sum task.Sum) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, id := range slices.Concat([]task.NodeID{t.guide}, t.keepers(sum), t.holders) {
		if len(in.peers[id]) > 0 {
			t.guide = id
			t.peers = in.peers[id]
			return
		}
	}
}
