package node

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// answerPath tells another member whether this machine has a file or folder. It opens nothing, and reads no content.
func (m backend) answerPath(ctx context.Context, _ task.NodeID, q *transport.PathRequest) (*transport.PathReply, error) {
	stamp, err := m.paths.Ask(ctx, m.cfg.Clock, q.Path, func() ([]byte, error) { // a share may hang
		if info, err := os.Stat(q.Path); err == nil && filepath.IsAbs(q.Path) {
			return info.ModTime().UTC().MarshalBinary()
		}
		return nil, nil
	})
	if err != nil || stamp == nil {
		return &transport.PathReply{}, err
	}
	var modified time.Time
	err = modified.UnmarshalBinary(stamp)
	return &transport.PathReply{Exists: true, Modified: modified.Unix()}, err
}
