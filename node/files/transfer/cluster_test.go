package transfer

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/workspace"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// rate is the upload speed in these tests. Sending the test file takes four seconds of virtual time.
const rate = largeTransfer / 4

var film = strings.Repeat("0123456789abcde\n", largeTransfer/16)

// lan is a simulated network of machines with real file stores. It also acts as their leader.
type lan struct {
	t        *testing.T
	net      *memnet.Network
	ids      []task.NodeID // sorted
	machines map[task.NodeID]*machine
	received atomic.Int64 // bytes on all connections for files
	dials    atomic.Int64 // how many there were

	mu        sync.Mutex
	away      map[task.NodeID]string
	traveller task.NodeID // the others reach it through a VPN
	inputs    transport.FileInputsReply
	recorded  func(*transport.ResultsRequest)
	fenced    bool
	progress  []string
	downloads map[task.Fence][]task.Download
	move      bool
	delivered map[task.Sum]bool // has all recorded results, after smallDisks
	orphans   func(task.Sum) bool
	leader    task.NodeID // searches files for the others; without it, they have a leader that does not know how
	contacts  map[task.NodeID]map[task.NodeID]bool
}

type machine struct {
	*Service
	dir  string
	full atomic.Bool
	size atomic.Int64 // of the disk, if only the store is to use it
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// onLAN runs a test on a simulated network. Each of the letters names one machine.
func onLAN(t *testing.T, letters string, test func(*testing.T, *lan)) {
	onMachines(t, task.Map([]rune(letters), func(letter rune) task.NodeID { return task.NodeID(letter) }), test)
}

func onMachines(t *testing.T, ids []task.NodeID, test func(*testing.T, *lan)) {
	synctest.Test(t, func(t *testing.T) {
		l := &lan{t: t, net: memnet.New(), machines: map[task.NodeID]*machine{}, away: map[task.NodeID]string{}, downloads: map[task.Fence][]task.Download{}}
		t.Cleanup(l.net.Close)
		l.ids = ids
		l.forgetContacts()
		for _, id := range ids {
			l.add(id)
		}
		test(t, l)
		l.net.Heal()
		time.Sleep(2 * stallAfter) // senders notice that their receivers are gone
	})
}

func (l *lan) add(id task.NodeID) {
	m, host := &machine{dir: l.t.TempDir()}, l.net.Host(id)
	others := func() []task.NodeID {
		return slices.DeleteFunc(slices.Clone(l.ids), func(other task.NodeID) bool { return other == id })
	}
	answering := func() []task.NodeID {
		l.mu.Lock()
		defer l.mu.Unlock()
		return slices.DeleteFunc(others(), func(other task.NodeID) bool { return l.away[other] != "" })
	}
	space := func() (int64, int64, error) {
		if m.full.Load() {
			return 0, 1e9, nil
		}
		if size := m.size.Load(); size > 0 {
			return size - m.store.Size(), size, nil
		}
		return 1e9, 1e9, nil
	}
	var err error
	m.Service, err = Open(Config{Self: id, Store: filestore.Config{Dir: m.dir, Space: space}, Rate: rate, Clock: memnet.NewClock().Seed(0, id), Log: slog.New(slog.DiscardHandler),
		Caller: countedCaller{l, id}, Others: others, Answering: answering, Name: func(id task.NodeID) string { return string(id) },
		HasLeft: func(other task.NodeID) bool { return other == l.traveller },
		Leader: func(ctx context.Context, method transport.Method, request, reply any) error {
			if method == transport.MethodFind {
				return l.net.Caller(id).Call(ctx, l.leader, method, request, reply)
			}
			return l.lead(id, others(), request, reply)
		},
		Dial: func(ctx context.Context, to task.NodeID) (net.Conn, error) {
			l.dials.Add(1)
			l.noteContact(id, to)
			conn, err := host.Dial(ctx, to, transport.ALPNFiles)
			return countedConn{conn, &l.received}, err
		}})
	check(l.t, err)
	l.machines[id] = m
	l.net.Serve(id, m)
	server, listener := &http.Server{Handler: m.Handler}, host.Listen(transport.ALPNFiles)
	go server.Serve(listener)
	l.t.Cleanup(func() { server.Close() })
}

// ServeCall answers the calls about files, as a node does.
func (m *machine) ServeCall(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
	switch method {
	case transport.MethodKeep:
		return transport.Answer(ctx, m.Service, from, body, (*Service).AnswerKeep)
	case transport.MethodOriginal:
		return transport.Answer(ctx, m.Service, from, body, (*Service).AnswerOriginal)
	case transport.MethodFind:
		return transport.Answer(ctx, m.Service, from, body, (*Service).AnswerFind)
	}
	return transport.Answer(ctx, m, from, body, (*machine).AnswerHave)
}

type countedCaller struct {
	lan  *lan
	from task.NodeID
}

func (c countedCaller) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	c.lan.noteContact(c.from, to)
	return c.lan.net.Caller(c.from).Call(ctx, to, method, request, reply)
}

func (l *lan) noteContact(from, to task.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.contacts[from] == nil {
		l.contacts[from] = map[task.NodeID]bool{}
	}
	l.contacts[from][to] = true
}

func (l *lan) forgetContacts() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.contacts = map[task.NodeID]map[task.NodeID]bool{}
}

type countedConn struct {
	net.Conn
	count *atomic.Int64
}

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.count.Add(int64(n))
	return n, err
}

func (l *lan) lead(from task.NodeID, others []task.NodeID, request, reply any) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fenced || l.away[from] != "" {
		return task.ErrStaleFence
	}
	switch q := request.(type) {
	case *transport.FileInputsRequest:
		*reply.(*transport.FileInputsReply) = l.inputs
	case *transport.NeededRequest:
		r := reply.(*transport.NeededReply)
		r.Unfetched = map[task.JobID][]task.Sum{}
		for _, sum := range q.Sums {
			delivered, isResult := l.delivered[sum]
			if isResult || l.delivered == nil {
				r.Sums = append(r.Sums, sum)
			}
			if delivered {
				r.Spare = append(r.Spare, sum)
			} else if isResult {
				r.Unfetched["j1"] = append(r.Unfetched["j1"], sum)
			}
		}
	case *transport.ProgressRequest:
		l.progress = append(l.progress, q.Text)
		if q.Download != nil {
			l.downloads[q.Fence] = append(l.downloads[q.Fence], *q.Download)
		}
		reply.(*transport.ProgressReply).Move = l.move
	case *transport.OrphansRequest:
		isKept := func(sum task.Sum) bool { return l.orphans == nil || !l.orphans(sum) }
		reply.(*transport.OrphansReply).Sums = slices.DeleteFunc(slices.Clone(q.Sums), isKept)
	case *transport.ResultsRequest:
		l.recorded(q)
	case *transport.KeepersRequest:
		r := reply.(*transport.KeepersReply)
		for _, id := range others {
			r.Keepers = append(r.Keepers, transport.Keeper{ID: id, Name: string(id), Away: l.away[id]})
		}
	}
	return nil
}

// lose switches a machine off.
func (l *lan) lose(id task.NodeID) {
	l.net.Kill(id)
	l.net.Isolate(id)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.away[id] = task.ReasonAsleep
}

// store puts a file on some machines, and makes it an input of all attempts.
func (l *lan) store(name, content string, on ...task.NodeID) task.File {
	f := task.File{Name: name, Size: int64(len(content)), Sum: filestore.SumOfText(content)}
	for _, id := range on {
		check(l.t, l.machines[id].Upload(l.t.Context(), f, 0, strings.NewReader(content)))
	}
	l.inputs.Inputs = append(l.inputs.Inputs, transport.FileInput{File: f, Keepers: on, Shard: "j1/make/3"})
	return f
}

// offer shares the test file from a folder on machine a, makes it the input of all attempts, and returns its path.
func (l *lan) offer() string {
	dir := l.t.TempDir()
	check(l.t, os.WriteFile(filepath.Join(dir, "film"), []byte(film), 0o600))
	home, err := l.machines["a"].Offer(apitype.OfferBody{Dir: dir, Names: []string{"film"}})
	check(l.t, err)
	l.inputs = transport.FileInputsReply{Home: home, Inputs: []transport.FileInput{{Name: "film", Keepers: []task.NodeID{"a"}}}}
	return filepath.Join(dir, "film")
}

// gets checks that an attempt on a machine receives the test file.
func (l *lan) gets(id task.NodeID) {
	l.t.Helper()
	w := &workspace.Workspace{Dir: l.t.TempDir()}
	err := l.machines[id].Attempts.Fetch(l.t.Context(), w)
	if got, _ := os.ReadFile(filepath.Join(w.Dir, "film")); err != nil || string(got) != film {
		l.t.Errorf("%s got %d bytes: %v", id, len(got), err)
	}
}

// ends checks that an attempt on a machine fails to fetch the test file.
func (l *lan) ends(id task.NodeID, end task.End, wait task.Millis, words string) {
	l.t.Helper()
	w := &workspace.Workspace{Dir: l.t.TempDir()}
	err := l.machines[id].Attempts.Fetch(l.t.Context(), w)
	if e, is := errors.AsType[*workspace.Ended](err); !is || e.End != end || e.Wait != wait || !strings.Contains(e.Message, words) || w.Has("film") {
		l.t.Errorf("want %s with %q, got %#v", end, words, err)
	}
}

// copies returns the machines that have a complete copy of the test file on disk.
func (l *lan) copies() (on []task.NodeID) {
	for _, id := range slices.Sorted(maps.Keys(l.machines)) {
		if got, err := os.ReadFile(filepath.Join(l.machines[id].dir, string(filestore.SumOfText(film)))); string(got) == film {
			on = append(on, id)
		} else if err == nil {
			l.t.Errorf("%s has a wrong copy", id)
		}
	}
	return on
}
