package host

// This file has the work that the probes time. Machines of different versions compare their results, so it must not change. It calls no
// library, because a new version of Go may make that faster, and has no branch in its loops, so that llvm-mca can model them.

// The steps of a slice, which takes about 0.1 ms on a desktop. Some slices then run without interruption, also under load or a CPU quota.
const (
	chainSteps  = 20_000
	mixSteps    = 16_000
	streamSteps = 48_000
)

// chain is the work of task.Probe.Core. Each step waits for the one before, so it measures little but the clock rate.
type chain struct {
	table [1 << 12]uint32
	seed  uint32
	mean  float64
}

func (w *chain) slice() {
	const size = uint32(len(w.table))
	x, mean := w.seed, w.mean
	for i := range uint32(chainSteps) {
		x = x*2654435761 + i
		x ^= x >> 15
		x += w.table[x%size]
		w.table[i%size] = x
		mean = mean*0.75 + float64(int32(x))
	}
	w.seed, w.mean = x, mean
}

// mix is the work of task.Probe.Score. Its step has parts like the inner loops of interpreters, compressors and encoders. A core can
// overlap them as far as its width allows.
type mix struct {
	codes [1 << 8]byte
	seen  [1 << 11]uint32 // the last position of each hash
	items [1 << 8]item

	at           *item
	window, span uint32
	energy       float32
}

type item struct {
	next   *item
	odds   uint32
	sample float32
	text   [4]byte
	coded  [4]byte
}

func newMix() *mix {
	w := &mix{}
	for i := range w.items {
		next := byte(5*i + 1) // this order reaches every item
		w.codes[i] = next
		w.items[i] = item{next: &w.items[next], sample: float32(i % 7), text: [4]byte{next, 1, 2, 3}}
	}
	w.at = &w.items[0]
	return w
}

func (w *mix) slice() {
	at, window := w.at, w.window
	span, energy := w.span, w.energy
	for i := range uint32(mixSteps) {
		// Follow pointers, and translate text with a table. Loads come well before their use, as a C compiler would order them.
		window = window*2654435761 + i
		next := at.next
		a, b := at.text[0], at.text[1]
		c, d := at.text[2], at.text[3]
		next = next.next
		a, b = w.codes[a], w.codes[b]
		c, d = w.codes[c], w.codes[d]
		at.coded[0], at.coded[1] = a, b
		at.coded[2], at.coded[3] = c, d

		// Find a match in a hash table.
		hash := window >> 21
		odds, sample := at.odds, at.sample
		last := w.seen[hash]
		w.seen[hash] = i

		// Code a bit with an adaptive range coder.
		span = span>>11*odds | 1<<24
		at.odds = odds - odds>>5 + (i-last)&63

		// Add up the energy of a signal.
		energy += sample * sample
		at = next.next
	}
	w.at, w.window = at, window
	w.span, w.energy = span, energy
}

// blend is the work that shows what further threads add. A second thread on the same core fills the waits of slice, but gains nothing in
// stream. Real programs lie between the two.
func (w *mix) blend() {
	w.slice()
	w.stream()
}

// stream has steps that do not wait for each other, so one thread keeps its core busy.
func (w *mix) stream() {
	for i := range uint32(streamSteps) {
		at := &w.items[byte(i)]
		a, b := at.text[0], at.text[1]
		c, d := at.text[2], at.text[3]
		a, b = w.codes[a], w.codes[b]
		c, d = w.codes[c], w.codes[d]
		at.coded[0], at.coded[1] = a, b
		at.coded[2], at.coded[3] = c, d
	}
}
