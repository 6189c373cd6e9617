package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/node/filestore"
	"lanjobs/task"
	"lanjobs/transport"
)

// Config is what a Service needs.
type Config struct {
	Self  task.NodeID
	Store filestore.Config // without Clock and Needed
	Rate  int64            // how many bytes a second this machine sends at most; 0 = no limit
	Clock task.Clock
	Log   *slog.Logger

	Leader    func(ctx context.Context, method transport.Method, request, reply any) error
	Caller    transport.Caller
	Dial      func(context.Context, task.NodeID) (net.Conn, error) // reaches the Handler of another machine
	Others    func() []task.NodeID                                 // all other members
	Answering func() []task.NodeID                                 // the members that gossip hears now
	Name      func(task.NodeID) string
}

// Service moves the files of one machine.
type Service struct {
	Attempts *Attempts
	Handler  http.Handler // serves files to other machines

	cluster *cluster
	store   *filestore.Store
	offers  *offers
	fetcher *fetcher
	copier  *copier
}

// Open opens the file store.
func Open(cfg Config) (*Service, error) {
	c := &cluster{cfg}
	cfg.Store.Clock, cfg.Store.Needed = cfg.Clock, c.needed
	store, err := filestore.Open(cfg.Store)
	if err != nil {
		return nil, err
	}
	offers, err := openOffers(c, filepath.Join(cfg.Store.Dir, "offers"))
	if err != nil {
		return nil, err
	}
	// Each order has a connection of its own: one that was kept might lead to a machine that has slept or moved since.
	web := &http.Transport{DisableKeepAlives: true, DisableCompression: true, DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
		return cfg.Dial(ctx, task.NodeID(strings.TrimSuffix(addr, ":80")))
	}}
	sender := &sender{cluster: c, store: store, offers: offers, sending: map[*outgoing]bool{}}
	fetcher := &fetcher{cluster: c, store: store, sender: sender, web: web, turns: make(chan struct{}, atOnce)}
	copier := &copier{cluster: c, store: store, fetcher: fetcher}
	return &Service{Attempts: &Attempts{c, store, fetcher, copier}, Handler: sender, cluster: c, store: store, offers: offers, fetcher: fetcher, copier: copier}, nil
}

// Run replaces lost copies and cleans up until ctx ends: every hour, and within a minute if a file has one copy or a machine comes or goes.
func (s *Service) Run(ctx context.Context) error {
	var next time.Duration
	var before []task.NodeID
	for c := s.cluster; c.pause(ctx, time.Minute); {
		others := slices.Sorted(slices.Values(c.Answering()))
		if !s.copier.single.Swap(false) && c.Clock.Awake() < next && slices.Equal(others, before) {
			continue
		}
		next, before = c.Clock.Awake()+time.Hour, others
		if err := errors.Join(s.store.Clean(ctx), s.offers.clean(ctx), s.copier.repair(ctx)); err != nil {
			c.Log.Debug("files not checked", "error", err)
			next = 0
		}
	}
	return nil
}

// ServeCall answers MethodHave, MethodKeep and MethodOriginal.
func (s *Service) ServeCall(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
	switch method {
	case transport.MethodKeep:
		return transport.Answer(ctx, s.copier, from, body, (*copier).keep)
	case transport.MethodOriginal:
		return transport.Answer(ctx, s.offers, from, body, (*offers).answer)
	}
	return transport.Answer(ctx, s, from, body, (*Service).have)
}

func (s *Service) have(ctx context.Context, _ task.NodeID, q *transport.HaveRequest) (*transport.SumsReply, error) {
	has := s.store.Has
	if q.Check {
		has = s.store.Check
	}
	if q.Promise {
		s.store.Promise(q.Sums...)
	}
	// Reading a large file may take longer than the caller waits. It goes on, so that a later call gets an answer.
	ctx = context.WithoutCancel(ctx)
	return &transport.SumsReply{Sums: slices.DeleteFunc(slices.Clone(q.Sums), func(sum task.Sum) bool { return !has(ctx, sum) })}, nil
}

// Missing says which of the files of a new job this machine lacks, and makes room for them. It keeps the others until the job is submitted.
func (s *Service) Missing(ctx context.Context, files []task.File) (*transport.MissingView, error) {
	s.store.Promise(task.Sums(files)...)
	v, size := &transport.MissingView{Node: s.cluster.Self, Arrived: map[task.Sum]int64{}}, int64(0)
	for _, f := range files {
		if _, counted := v.Arrived[f.Sum]; !counted && !s.store.Has(ctx, f.Sum) {
			v.Arrived[f.Sum], _ = s.store.Arrived(f.Sum)
			size += f.Size - v.Arrived[f.Sum]
		}
	}
	if len(v.Arrived) == 0 {
		s.copier.single.Store(true)
		return v, s.store.Sync()
	}
	if err := s.store.MakeRoom(ctx, size); err != nil {
		return nil, fmt.Errorf("%s cannot store %s: %w", s.cluster.Name(v.Node), task.ShowFiles(files), err)
	}
	return v, nil
}

// Upload stores a file of a new job. rest has its bytes from an offset on, which Missing has told.
func (s *Service) Upload(ctx context.Context, f task.File, from int64, rest io.Reader) error {
	defer s.store.Pin(f.Sum)()
	defer s.store.Promise(f.Sum)
	in, err := s.store.Begin(f.Sum)
	if err != nil {
		return err
	}
	defer in.Close()
	if in.Size() != from {
		return task.NewProblem(task.ErrConflict, fmt.Sprintf("%d bytes of the file have arrived, not %d", in.Size(), from), "")
	}
	if err := in.Append(ctx, rest, f.Size-from); err != nil {
		return err
	}
	return in.Commit(ctx, f.Sum)
}

// Offer lets other machines read original files on this one.
func (s *Service) Offer(list transport.OfferBody) (task.Home, error) {
	id, err := s.offers.add(list)
	return task.Home{Node: s.cluster.Self, Offer: id}, err
}

// Copy returns when a second machine has the files, or when none can take them.
func (s *Service) Copy(ctx context.Context, files []task.File) (*transport.CopyView, error) {
	keeper, problem, err := s.copier.copy(ctx, "", files)
	if keeper == "" {
		return &transport.CopyView{Problem: problem}, err
	}
	return &transport.CopyView{Keeper: s.cluster.Name(keeper)}, nil
}

// MayLeave returns an error while a needed file is only on this machine.
func (s *Service) MayLeave(ctx context.Context) error {
	files, err := s.copier.onlyHere(ctx)
	if len(files) == 0 {
		return err
	}
	s.copier.single.Store(true)
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("this machine has the only copy of %s (%s) that jobs need.", task.Count(len(files), "file"), task.Bytes(task.TotalSize(files))),
		"Another machine copies them when it is awake and has room. Try again in a few minutes, or lose them: lanjobs leave --force")
}

// Locate returns for each file the names of the machines that have it, and how many machines have answered.
func (s *Service) Locate(ctx context.Context, q transport.HaveRequest) (names map[task.Sum][]string, answers int) {
	keepers, _ := s.cluster.keepers(ctx, "") // so that nobody waits for machines that sleep
	found := s.cluster.survey(ctx, slices.DeleteFunc(s.cluster.Others(), func(id task.NodeID) bool { return isAway(keepers, id) }), q, nil)
	own, _ := s.have(ctx, "", &q)
	found[s.cluster.Self] = setOf(own.Sums)
	names = map[task.Sum][]string{}
	for id, sums := range found {
		name := s.cluster.Name(id)
		for sum := range sums {
			names[sum] = append(names[sum], name)
			slices.Sort(names[sum])
		}
	}
	return names, len(found)
}

// Read opens a file, on this machine or on another. The error is task.ErrNotFound if no machine that answers has it.
func (s *Service) Read(ctx context.Context, f task.File) (io.ReadSeekCloser, error) {
	if s.store.Has(ctx, f.Sum) {
		return s.store.Open(f.Sum)
	}
	senders := s.cluster.survey(ctx, s.cluster.Others(), transport.HaveRequest{Sums: []task.Sum{f.Sum}}, func(h holdings) bool { return len(h.of(f.Sum)) > 0 }).of(f.Sum)
	if len(senders) == 0 {
		return nil, task.ErrNotFound
	}
	return &remoteFile{rest: piece{Sum: f.Sum, Size: f.Size}, open: func(p piece) (io.ReadCloser, error) {
		return s.fetcher.open(ctx, senders[0], &order{Pieces: []piece{p}, Now: true}, &meter{})
	}}, nil
}
