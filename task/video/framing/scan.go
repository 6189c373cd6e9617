package framing

import (
	"io"
	"slices"
)

// Report has the findings about one file. The zero value has none.
type Report struct {
	Known  bool // Scan knows the container
	Breaks []Break
	Skips  []Skip
	// Cut is true if the file ends inside a unit, or before the end that its header names.
	Cut bool
	// Interrupted is true if the file ends amid its video and audio, and not in an index behind them.
	Interrupted bool
	// Seconds is the length in the header of an ASF file. ffprobe hides it if the file has the wrong size.
	Seconds float64
}

// Break is a stretch of a file in which no unit begins.
type Break struct {
	// From is the start of the last unit before the stretch, because the damage may begin inside that unit.
	From, To int64
	Bytes    int64 // the size of the stretch, which ends at To
	// MayBePadding is true for zeros before or behind the units, if nothing shows that they have replaced any, and for those of a Video CD.
	MayBePadding bool
	Zeros        bool // it has nothing else
	AfterZeros   bool // the unit before it ends with zeros
	// Interrupts is true if the stretch begins amid video and audio. At the start of a file, it must have the size of whole packets.
	Interrupts bool
	// HasAudio is true if a stretch of an AVI file has chunks of audio, which the chain has lost only because they are stored oddly.
	HasAudio bool
}

// Skip is a place between two packets of a transport stream at which their counter skips a number.
type Skip struct {
	From, To int64
	Stream   uint16 // the PID
	// MidFrame is true if the second packet continues a frame. That does not happen where two whole files are joined.
	MidFrame bool
	// Interrupts is true if the first packet leaves a frame unfinished. Only audio is sure to show that.
	Interrupts bool
}

// headBytes is enough for the header of any unit.
const headBytes = 16

// leadingZeros is the most zeros with which a unit begins.
const leadingZeros = 8

// toTheEnd is the size of a unit that takes the rest of the file.
const toTheEnd = -1

// grammar describes the units of a container.
type grammar struct {
	// next returns the distance from the unit that begins with head to the next unit, or 0 if no unit begins like that.
	next func(head []byte) int64
	// visit, if set, gets each unit of the chain.
	visit func(at int64, head []byte)
	// isPadding, if set, reports whether zeros behind the last unit may be padding.
	isPadding func(last []byte) bool
	// needsMore, if set, reports whether video or audio must go on behind the unit between two places.
	needsMore func(last, end int64) bool

	packet int64 // the size of all units, if they have only one
	start  int64 // of the first unit
	end    int64 // as the header names it, or 0
}

// Scan reads the headers of a file's units. format is ffprobe's name of the container. For an unknown one, the report is empty.
func Scan(r io.ReaderAt, size int64, format string) (Report, error) {
	f := &file{r: r, size: size}
	var report Report
	switch format {
	case "mpegts":
		report = scanTransportStream(f)
	case "mpeg":
		report = scanProgramStream(f)
	case "matroska,webm":
		report = scanMatroska(f)
	case "avi":
		report = scanAVI(f)
	case "flv":
		report = scanFLV(f)
	case "asf":
		report = scanASF(f)
	case "mov,mp4,m4a,3gp,3g2,mj2":
		report = scanBoxes(f)
	default:
		return report, nil
	}
	report.Known = true
	return report, f.err
}

// follow follows the chain of units through a file.
func (f *file) follow(g grammar) (report Report) {
	report.Cut = g.end > f.size
	at, last := g.start, g.start
	for at < f.size {
		head := f.head(at)
		step := g.next(head)
		if step == toTheEnd {
			break
		}
		if step > 0 && step <= f.size-at {
			if g.visit != nil {
				g.visit(at, head)
			}
			last, at = at, at+step
			continue
		}
		resume := f.findChain(g, at+1)
		isLast := resume == f.size
		switch {
		case isLast && g.end > 0 && at >= g.end: // what follows the end is not part of the video
		case isLast && step > 0:
			report.Cut = true
			report.Interrupted = g.interruptsAt(last, at)
		default:
			report.Breaks = append(report.Breaks, f.describe(g, last, at, resume))
		}
		last, at = resume, resume
	}
	endsWithUnit := at == f.size && last < at
	if report.Cut && endsWithUnit {
		report.Interrupted = g.interruptsAt(last, at)
	}
	return report
}

// interruptsAt reports whether a whole file cannot end its chain at a place. last is the start of the unit before it.
func (g grammar) interruptsAt(last, at int64) bool {
	return g.needsMore != nil && g.needsMore(last, at)
}

// findChain returns the first place from which the chain goes on, or the size of the file.
func (f *file) findChain(g grammar, from int64) int64 {
	for at := from; at < f.size; at++ {
		if f.head(at)[0] == 0 {
			at = max(at, f.skipZeros(at)-leadingZeros)
		}
		if g.next(f.head(at)) > 0 && f.hasChain(g, at) {
			return at
		}
	}
	return f.size
}

// hasChain reports whether so many units follow each other that they cannot be there by chance.
func (f *file) hasChain(g grammar, at int64) bool {
	const enough = 5
	for range enough {
		step := g.next(f.peek(at, headBytes))
		if step <= 0 || step > f.size-at {
			return false
		}
		at += step
		if at == f.size {
			break
		}
	}
	return true
}

// describe returns the break between from and to. last is the start of the unit before it.
func (f *file) describe(g grammar, last, from, to int64) Break {
	b := Break{From: last, To: to, Bytes: to - from, Zeros: f.skipZeros(from) >= to}
	isFirst, isLast := from == g.start, to == f.size
	replacesPackets := g.packet > 0 && b.Bytes%g.packet == 0
	isInside := !isFirst && !isLast
	b.AfterZeros = isZeros(f.peek(max(from-4, 0), 4))
	b.Interrupts = isFirst && replacesPackets || g.interruptsAt(last, from)
	if isInside || replacesPackets || !b.Zeros {
		return b
	}
	switch {
	case isFirst:
		b.MayBePadding = true
	case g.isPadding != nil:
		b.MayBePadding = g.isPadding(f.peek(last, from-last))
	default: // unless the zeros begin inside the last unit
		b.MayBePadding = !b.AfterZeros
	}
	return b
}

func isZeros(data []byte) bool {
	return !slices.ContainsFunc(data, func(b byte) bool { return b != 0 })
}
