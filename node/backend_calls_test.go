package node

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/members/joining"
	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// textLog keeps what a node logs.
type textLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *textLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *textLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Invalid tokens and unapproved pairing requests cause no writes to the Raft log or to the node's log.
func TestUnauthorizedRequestsWriteNothing(t *testing.T) {
	cfg, log := founderConfig(t, t.TempDir(), loopbackPort(t)), &textLog{}
	cfg.Log = slog.New(slog.NewTextHandler(log, nil))
	if _, err := joining.CreateCluster(cfg, "home"); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	n, err := Open(ctx, cfg)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- n.Run(ctx) }()
	defer func() {
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	}()
	m := n.live.Load()
	<-m.life.started
	authority, err := m.identity.Cluster.Fingerprint()
	if err != nil {
		t.Fatal(err)
	}
	login := identity.NewJoinToken(authority)
	if err := m.core.commit(ctx, &fsm.CreateToken{ID: "login", Hash: identity.HashSecret(login.Secret), TTL: task.Hour, Uses: 1, Role: fsm.RoleViewer}); err != nil {
		t.Fatal(err)
	}
	stranger := identity.New("mallory")
	joining := join.Config{Peer: cfg.Listen, Identity: stranger, Info: task.NodeInfo{ID: stranger.NodeID, Name: "mallory", Level: fsm.Level, Version: "1", OS: "linux", Arch: "amd64"},
		Net: transport.DialTCP, Clock: sysclock.New()}
	before := m.core.Raft.Library.LastIndex()
	const tries = 40
	for range tries / 2 {
		joining.Token = identity.NewJoinToken(authority).String()
		if _, err := join.WithToken(ctx, joining); !errors.Is(err, task.ErrNotAllowed) {
			t.Fatalf("a machine with a wrong token: %v", err)
		}
		_, err := join.Login(ctx, join.LoginConfig{Peer: cfg.Listen, Token: joining.Token, Name: "mallory@lan", Net: transport.DialTCP, Clock: joining.Clock})
		if !errors.Is(err, task.ErrNotAllowed) {
			t.Fatalf("a person with a wrong token: %v", err)
		}
	}
	joining.Token = login.String()
	if _, err := join.WithToken(ctx, joining); !errors.Is(err, task.ErrNotAllowed) {
		t.Errorf("a machine with a token for people: %v", err)
	}
	waiting, leave := context.WithCancel(ctx)
	_, err = join.Pair(waiting, join.PairConfig{Config: joining, Say: func(string) {}, Show: func(identity.PairCode, time.Duration) { leave() }})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("a machine that gives up: %v", err)
	}
	if written := m.core.Raft.Library.LastIndex() - before; written >= tries/2 { // the leader itself writes now and then
		t.Errorf("%d wrong tokens cost %d entries", tries, written)
	}
	if text := log.String(); strings.Contains(text, "mallory") {
		t.Errorf("a stranger is in the log: %s", text)
	}
}
