package clones

import (
	"cmp"
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"lanjobs/node/members/network"
	"lanjobs/task"
	"lanjobs/transport"
)

// twin is another machine that runs under this node's id.
type twin struct {
	addr     string
	likeness *transport.Likeness // nil if it is not known
	verdict  verdict
	through  string // the address of a member that has just answered, or ""
}

// findings is the result of a search for a twin.
type findings struct {
	twin      *twin  // nil if none has proved itself
	lastStart uint64 // the highest incarnation that a member knows for this node's id
	isUnsure  bool   // this node's id is said to run on another machine, which has not answered
}

// searchAll calls search for all places in parallel. It ends at the first twin.
func searchAll[T any](ctx context.Context, places []T, search func(context.Context, T) findings) []findings {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make([]findings, len(places))
	var asked sync.WaitGroup
	for i, place := range places {
		asked.Go(func() {
			results[i] = search(ctx, place)
			if results[i].twin != nil {
				cancel()
			}
		})
	}
	asked.Wait()
	return results
}

func combine(results []findings) (all findings) {
	for _, f := range results {
		all.twin = cmp.Or(all.twin, f.twin)
		all.lastStart = max(all.lastStart, f.lastStart)
		all.isUnsure = all.isUnsure || f.isUnsure
	}
	return all
}

// search asks the contacts where this node's id runs, and about its latest start. A twin must prove that it has this node's key,
// because gossip may merely list this node's previous run.
func (d *Detector) search(ctx context.Context, timeout time.Duration) findings {
	ctx, cancel := transport.WithTimeout(ctx, d.Clock, timeout)
	defer cancel()
	awake := slices.DeleteFunc(d.Net.Contacts(), d.Net.Sleepers.Asleep)
	return combine(searchAll(ctx, awake, d.askMember))
}

// searchAgain looks for twins of a running node. It asks the contacts, and also tries the addresses at which gossip lists this node's id.
func (d *Detector) searchAgain(ctx context.Context) findings {
	var addrs []string
	for _, other := range d.Net.Gossip.Copies(d.Self.NodeID) {
		if other.Session != d.Net.Gossip.Session() && !d.Net.IsOwn(other.Addr) {
			addrs = append(addrs, other.Addr)
		}
	}
	results := searchAll(ctx, addrs, d.meet)
	return combine(append(results, d.search(ctx, network.LateCheckTimeout)))
}

func (d *Detector) askMember(ctx context.Context, id task.NodeID) findings {
	var reply transport.TwinReply
	if d.Net.Caller.Call(ctx, id, transport.MethodTwin, &transport.TwinRequest{}, &reply) != nil {
		return findings{}
	}
	results := searchAll(ctx, slices.DeleteFunc(reply.Addrs, d.Net.IsOwn), d.meet)
	found := combine(results)
	found.lastStart = reply.Incarnation
	hasAnswered := slices.ContainsFunc(results, func(f findings) bool { return !f.isUnsure })
	if hasAnswered { // the addresses belong to one machine
		found.isUnsure = false
	}
	if found.twin != nil {
		found.twin.through = cmp.Or(d.Net.Book.Lookup(id)...)
	}
	return found
}

// meet finds a twin at an address if the machine there proves that it has this node's key, and still takes part in the cluster.
func (d *Detector) meet(ctx context.Context, addr string) findings {
	return d.challenge(ctx, addr, 0)
}

// challenge looks for a twin at an address, and lets that twin give way first. accepted is as in transport.TwinRequest.
func (d *Detector) challenge(ctx context.Context, addr string, accepted uint64) findings {
	ctx, cancel := transport.WithTimeout(ctx, d.Clock, network.LateCheckTimeout)
	defer cancel()
	client := transport.NewClient(transport.ClientConfig{Dial: func(ctx context.Context, _ task.NodeID) (net.Conn, error) {
		return d.Net.Dialer.DialAddr(ctx, addr, transport.ALPNRPC)
	}})
	defer client.Close()
	own := d.origin.likeness()
	var reply transport.TwinReply
	request := &transport.TwinRequest{Addrs: d.Net.OwnAddresses(), Likeness: &own, Accepted: accepted}
	err := client.Call(ctx, d.Self.NodeID, transport.MethodTwin, request, &reply)
	if err != nil || !reply.Same || reply.Out {
		return findings{isUnsure: err != nil}
	}
	return findings{twin: new(d.compare(own, addr, reply.Likeness))}
}

// compare finds out whether this node is the copy of the machine at an address, and remembers it if so.
func (d *Detector) compare(own transport.Likeness, addr string, other *transport.Likeness) twin {
	t := twin{addr: addr, likeness: other, verdict: judge(own, other)}
	if t.verdict == thisIsCopy {
		d.origin.markCopy(addr)
	}
	return t
}
