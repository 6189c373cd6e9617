package node

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/transport"
)

// answerPath tells another member whether this machine has a file or folder.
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
	return &transport.PathReply{Exists: true, Modified: modified.Unix(), Survey: m.survey(ctx, q)}, err
}

// survey returns the fingerprints that a request asks for, or nil. A node with --run-as returns none, because it can read files that its
// tasks may not.
func (m backend) survey(ctx context.Context, q *transport.PathRequest) *task.Survey {
	if q.Survey == nil || m.settings.Rules.User() != "" {
		return nil
	}
	question := fmt.Sprintf("%q %q", q.Path, *q.Survey)
	answer, err := m.paths.Ask(ctx, m.cfg.Clock, question, func() ([]byte, error) { return json.Marshal(listed.Survey(q.Path, q.Survey)) })
	var survey task.Survey
	if err != nil || json.Unmarshal(answer, &survey) != nil {
		return nil
	}
	return &survey
}
