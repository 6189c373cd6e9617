package transfer

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

const (
	// roomWait is how long an attempt waits for disk space. It then gives its shard back, because another machine may have room.
	roomWait = 15 * time.Second
	// quietWait is how long it waits without saying so. A command that fetches the results needs about a second to make room.
	quietWait = 3 * time.Second
	// lastBytes is the free space below which no task with results starts, even if there is nothing to wait for.
	lastBytes = 32 << 20
	// rememberFor is how long the disk use of a stage is remembered after its last attempt has ended.
	rememberFor = time.Hour
)

// Room shares the free space of the data disk among attempts and second copies. See "work waits for room" in docs/internals/laws.md.
type Room struct {
	*cluster
	store *filestore.Store

	mu       sync.Mutex
	bookings map[task.Fence]*booking
	waiting  map[*booking]bool // the attempts in admit
	stages   map[stageID]*footprint
	copying  int64        // the bytes of the second copies that are arriving
	freed    async.Signal // is notified when a booking ends
}

type stageID struct {
	job   task.JobID
	stage int
}

// footprint is what this machine has learned about the disk use of a stage's tasks.
type footprint struct {
	results  int64           // the largest results of one task
	overflow int64           // a guess that doubles when a task runs out of space
	tooSmall bool            // a task has run out of space since the last one succeeded
	outlier  bool            // overflow comes from a task that the whole disk could not hold
	batches  map[string]bool // booking.firstResult of the batches that have run out of space
	used     time.Duration   // by Clock.Awake
}

func (f *footprint) expected() int64 { return max(f.results, f.overflow) }

// booking is the space that an attempt may still take. It lasts until the attempt's directory is deleted.
type booking struct {
	stage           *footprint
	inputs, outputs int64
	sole            bool // it has got all the space that this machine can give
	shared          bool // other attempts or stored files have taken space that it could have had
	refused         bool // the store had no room for one of its files
	overflowed      bool
	trial           bool   // it was started although its estimate did not fit
	firstResult     string // of the items that a batch has finished
}

func newRoom(c *cluster, store *filestore.Store) *Room {
	return &Room{cluster: c, store: store, waiting: map[*booking]bool{}, bookings: map[task.Fence]*booking{}, stages: map[stageID]*footprint{}}
}

// admit books space for an attempt, and waits for it if other attempts or unfetched results have it. The task's need is only an estimate,
// so the attempt starts anyway if there is nothing to wait for.
func (r *Room) admit(ctx context.Context, w *workspace.Workspace, inputs int64, m *meter) error {
	b := &booking{stage: r.footprint(w.Ref), inputs: inputs}
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.waiting, b)
	}()
	pauses := async.Backoff{First: 100 * time.Millisecond, Limit: time.Second}
	for began := r.Clock.Awake(); ctx.Err() == nil; {
		d, booked := r.book(w.Fence, b, demand.fits)
		if booked {
			return nil
		}
		// Ask first, so that a result which is delivered in between is either deleted or waited for.
		waiting := r.unfetched(ctx)
		_ = r.store.MakeRoom(ctx, d.own+d.others) // book measures again
		waited, wasAlone := r.Clock.Awake()-began, d.alone
		d, booked = r.book(w.Fence, b, func(d demand) bool {
			passing := backlog{size: r.store.Size() - waiting.needed} // such as copies that are not recorded yet
			moreComes := waiting.matter(d.room) || passing.matter(d.room) && waited < roomWait
			b.sole = !d.fits() && wasAlone && d.alone && !moreComes
			// This task may be smaller than the earlier ones, so try it at last, unless the disk is close to its reserve.
			mayFit := d.others == 0 && d.room > inputs+min(b.outputs, d.floor) && !b.stage.tooSmall
			b.trial = !d.fits() && mayFit && waited >= roomWait
			return d.fits() || b.sole || b.trial
		})
		switch {
		case b.sole && inputs == 0 && len(w.Results) > 0 && d.room+d.floor < min(d.floor/2, lastBytes):
			return &workspace.Ended{End: task.EndStartFailed, Lacks: task.Need{Kind: task.NeedDisk}, Message: fmt.Sprintf(
				"the data disk of %s is nearly full, and jobs need their %s of files there. Free space, or use a larger disk (--data-dir)", r.Name(r.Self), task.Bytes(r.store.Size()))}
		case booked:
			m.say("")
			return nil
		case waited >= roomWait:
			return workspace.End(task.EndNoRoom, 0, "%s", r.describe(waiting, d.room))
		case waited >= quietWait:
			m.say(r.describe(waiting, d.room))
		}
		async.WaitFor(ctx, r.Clock, pauses.Next(), d.changed)
	}
	return context.Cause(ctx)
}

// demand compares what an attempt wants with what the disk has.
type demand struct {
	own, others int64
	room, floor int64 // see filestore.Store.Room
	alone       bool
	changed     <-chan struct{}
}

func (d demand) fits() bool { return d.own+d.others <= d.room }

// book adds a booking if may, which is called with r.mu held, allows it.
func (r *Room) book(fence task.Fence, b *booking, may func(demand) bool) (d demand, booked bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	room, floor, err := r.store.Room() // under the lock, or it could miss both a booking that ends and the files that it has left
	delete(r.bookings, fence)
	b.outputs = b.stage.expected()
	d = demand{own: b.inputs + b.outputs, others: r.booked(), room: room, floor: floor, alone: len(r.bookings) == 0 && r.copying == 0, changed: r.freed.Changed()}
	if err == nil && !may(d) { // a disk that cannot be measured fails later, with a better message
		r.waiting[b] = true
		return d, false
	}
	b.shared = !d.alone || r.store.Size() > 0
	r.markShared()
	r.bookings[fence] = b
	return d, true
}

// booked returns the bytes that are spoken for. The caller holds r.mu.
func (r *Room) booked() int64 {
	n := r.copying
	for _, b := range r.bookings {
		n += b.inputs + b.outputs
	}
	return n
}

// markShared notes that the running attempts get company. The caller holds r.mu.
func (r *Room) markShared() {
	for _, b := range r.bookings {
		b.shared = true
	}
}

func (r *Room) footprint(ref task.ShardRef) *footprint {
	r.mu.Lock()
	defer r.mu.Unlock()
	id, now := stageID{ref.Job, ref.Stage}, r.Clock.Awake()
	if r.stages[id] == nil {
		for _, b := range r.bookings {
			b.stage.used = now
		}
		maps.DeleteFunc(r.stages, func(_ stageID, f *footprint) bool { return now-f.used > rememberFor })
		r.stages[id] = &footprint{batches: map[string]bool{}}
	}
	r.stages[id].used = now
	return r.stages[id]
}

// update changes the booking of an attempt, if it has one.
func (r *Room) update(fence task.Fence, change func(*booking)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if b := r.bookings[fence]; b != nil {
		change(b)
	}
}

// placed notes that the inputs of an attempt are on the disk.
func (r *Room) placed(fence task.Fence) { r.update(fence, func(b *booking) { b.inputs = 0 }) }

// saved learns from results that the leader has recorded.
func (r *Room) saved(fence task.Fence, set workspace.FileSet) {
	r.update(fence, func(b *booking) {
		if b.trial {
			b.stage.results = 0 // the estimate was too high
		}
		b.stage.results, b.stage.tooSmall = max(b.stage.results, task.TotalSize(set.Files)), false
		if set.Final {
			b.outputs = 0
		} else if set.Record != nil && b.firstResult == "" {
			b.firstResult = set.Files[0].Name
		}
	})
}

// Release ends the booking of an attempt whose directory was deleted.
func (r *Room) Release(fence task.Fence) {
	r.update(fence, func(b *booking) {
		if b.stage.outlier && !b.overflowed { // the other tasks of the stage may be small
			b.stage.overflow, b.stage.outlier = 0, false
		}
		b.stage.used = r.Clock.Awake()
		delete(r.bookings, fence)
		r.freed.Notify()
	})
}

// bookCopy books space for second copies, which must not take what running tasks will need. They also leave room for one
// waiting attempt, or the copies from other machines would starve this one.
func (r *Room) bookCopy(ctx context.Context, files []task.File) (release func(), err error) {
	var size int64
	for _, f := range files {
		arrived, _ := r.store.Arrived(f.Sum)
		size += f.Size - arrived
	}
	if size <= 0 {
		return func() {}, nil
	}
	add := func(n int64) int64 {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.copying += n
		r.markShared()
		var next int64
		for b := range r.waiting {
			next = max(next, b.inputs+b.outputs)
		}
		return r.booked() + next
	}
	if err := r.store.MakeRoom(ctx, add(size)); err != nil {
		add(-size)
		return nil, err
	}
	return func() { add(-size) }, nil
}

// awaitDelivery lets a running attempt wait a while for size bytes, if unfetched results have them.
func (r *Room) awaitDelivery(ctx context.Context, size int64, m *meter) {
	defer m.say("")
	for began := r.Clock.Awake(); r.Clock.Awake()-began < roomWait; {
		room, _, err := r.store.Room()
		if err != nil || size <= room {
			return
		}
		waiting := r.unfetched(ctx)
		if r.store.MakeRoom(ctx, size) == nil || !waiting.matter(room) || !r.pause(ctx, progressEvery) {
			return
		}
		if r.Clock.Awake()-began >= quietWait {
			m.say(r.describe(waiting, room))
		}
	}
}

// backlog describes the results on this machine that wait for their owners.
type backlog struct {
	size    int64
	job     task.JobID // the job with the most
	needed  int64      // the bytes of the other files that must stay
	unknown bool       // no leader has answered
}

// matter reports whether fetching the results would add noticeably to the room.
func (b backlog) matter(room int64) bool { return b.unknown || b.size > max(room, -room)/10 }

func (r *Room) unfetched(ctx context.Context) (b backlog) {
	byJob := map[task.JobID]int64{}
	err := r.askUses(ctx, task.Sums(r.store.List()), false, func(reply *transport.NeededReply) {
		stays := setOf(reply.Sums)
		for _, sum := range reply.Spare {
			delete(stays, sum)
		}
		for job, sums := range reply.Unfetched {
			for _, sum := range sums {
				size, _ := r.store.Arrived(sum)
				delete(stays, sum)
				b.size += size
				byJob[job] += size
			}
			if byJob[job] > byJob[b.job] {
				b.job = job
			}
		}
		for sum := range stays {
			size, _ := r.store.Arrived(sum)
			b.needed += size
		}
	})
	b.unknown = err != nil
	return b
}

// describe says why an attempt waits, and what to type.
func (r *Room) describe(waiting backlog, room int64) string {
	text := task.WaitingForRoom + r.Name(r.Self)
	if waiting.job == "" || !waiting.matter(room) {
		return text + ", which other tasks are using"
	}
	return fmt.Sprintf("%s, where %s of results are not fetched yet. Unless a command is fetching them, type: %s",
		text, task.Bytes(waiting.size), paste.Command("lanjobs get %s --wait", waiting.job))
}
