package node

import (
	"log/slog"
	"sync"

	"lanjobs/task"
)

// status holds the local problems that lanjobs status shows for this machine, including why it has stopped taking part in its cluster.
type status struct {
	log  *slog.Logger
	left chan struct{} // closed by putOut

	mu      sync.Mutex
	out     *task.Problem     // why this machine takes no part in its cluster; nil = it does
	notices map[string]string // by topic
}

func newStatus(log *slog.Logger) *status {
	return &status{log: log, left: make(chan struct{}), notices: map[string]string{}}
}

// isOut reports whether this machine takes no part in its cluster any more.
func (s *status) isOut() bool { return s.outError() != nil }

// outError returns why this machine takes no part in its cluster, nil if it does.
func (s *status) outError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.out == nil {
		return nil
	}
	return s.out
}

// putOut ends this machine's part in its cluster until the next start: what it runs is stopped, Raft ends, and every command says why. It
// returns at once; leaveCluster does the work. Only the first reason counts.
func (s *status) putOut(p *task.Problem) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.out == nil {
		s.out = p
		s.log.Error(p.Detail, "help", p.Hint)
		close(s.left)
	}
}

// note sets the status notice for a topic and logs it if it is new. An empty text removes the notice.
func (s *status) note(about, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.notices[about] != text && text != "" {
		s.log.Warn(text)
	}
	s.notices[about] = text
}

// noted reports whether a topic has a status notice.
func (s *status) noted(about string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.notices[about] != ""
}

// The topics of status notices.
const (
	aboutHistory = "history"
	aboutCopy    = "copy"
	aboutDisk    = "disk"
	aboutState   = "state"
	aboutClock   = "clock"
	aboutUDP     = "udp"
	aboutStore   = "store"
)

// sentences returns the notices for lanjobs status, the most serious first.
func (s *status) sentences() (out []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.out != nil {
		out = append(out, s.out.Detail+" "+s.out.Hint)
	}
	for _, about := range []string{aboutHistory, aboutCopy, aboutDisk, aboutState, aboutClock, aboutUDP, aboutStore} {
		if text := s.notices[about]; text != "" {
			out = append(out, text)
		}
	}
	return out
}
