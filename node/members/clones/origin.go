package clones

import (
	"cmp"
	"log/slog"
	"reflect"
	"sync"

	"lanjobs/node/machine/local"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// verdict says which of two machines with one node id has the copy of the data folder.
type verdict int

const (
	eitherIsCopy verdict = iota
	thisIsCopy
	otherIsCopy
)

// judge compares how much each of two machines is like their node's home. other is nil if that machine has not said. Both machines
// come to the same result.
func judge(this transport.Likeness, other *transport.Likeness) verdict {
	if other == nil {
		return eitherIsCopy
	}
	earlier := lacking(!this.KnownCopy, !other.KnownCopy)
	hardware := lacking(this.Hardware, other.Hardware)
	host := lacking(this.Host, other.Host)
	signsDisagree := hardware != eitherIsCopy && host != eitherIsCopy && hardware != host
	if signsDisagree {
		return earlier
	}
	// The address comes last, because a DHCP server may have given it to the copy.
	return cmp.Or(earlier, hardware, host, lacking(this.NamedAfter, other.NamedAfter), lacking(this.Address, other.Address))
}

// lacking takes the machine for the copy that alone lacks a trait of the original.
func lacking(thisHas, otherHas bool) verdict {
	switch {
	case thisHas == otherHas:
		return eitherIsCopy
	case otherHas:
		return thisIsCopy
	}
	return otherIsCopy
}

// origin knows whether this member runs on the machine that its data folder belongs to. It is safe for concurrent use.
type origin struct {
	name  string // of the member
	store *local.Store
	here  func() local.Place
	log   *slog.Logger

	stored local.Origin // what node.db has

	mu    sync.Mutex
	known local.Origin
}

// load reads the origin. At a member's first start, it makes this machine the member's home.
func (o *origin) load() (err error) {
	if o.stored, err = o.store.Origin(); err != nil {
		return err
	}
	o.known = o.stored.Settled(o.here())
	o.save()
	return nil
}

func (o *origin) get() local.Origin {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.known
}

func (o *origin) likeness() transport.Likeness { return o.get().Likeness(o.here(), o.name) }

// kind returns "" for a member that runs at its home.
func (o *origin) kind() apitype.Origin {
	switch known := o.get(); {
	case known.IsCopy():
		return apitype.OriginCopied
	case known.HasMoved(o.here()):
		return apitype.OriginMoved
	}
	return ""
}

// markCopy notes that this node is a copy of the one at an address. It does not wait for the disk: a twin that gets no answer within a
// second starts beside this node.
func (o *origin) markCopy(original string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.known.Original = original
}

// save stores the origin if it has changed. Only one goroutine at a time may call it.
func (o *origin) save() {
	known := o.get()
	if reflect.DeepEqual(known, o.stored) {
		return
	}
	o.stored = known
	if err := o.store.SetOrigin(known); err != nil {
		o.log.Error("cannot store which machine this data folder belongs to", "error", err)
	}
}
