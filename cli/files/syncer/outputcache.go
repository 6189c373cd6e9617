package syncer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// This file is the output cache of rows. Output is too large for the manifest, so it is stored in packs: append-only files beside the manifest, one
// sequence for each cache key. The manifest has the offset and CRC of each output, so a truncated or damaged pack only makes its rows run again.

// RowOutput is what the task of a row has printed, as read from the cache.
type RowOutput struct {
	Metadata       []byte // the Runner's description of the task; opaque to this package
	Stdout, Stderr *io.SectionReader
}

// outputRef is the location and CRC of a row's output in a pack. It is immutable once it is in the manifest.
type outputRef struct {
	pack                     string // a file beside the manifest: MANIFEST.CACHEKEY.NUMBER.answers
	offset                   int64
	metadata, stdout, stderr int64 // the sizes, in this order
	check                    uint32
	partial                  bool // the task may have printed more
}

const packSuffix = ".answers"

func (a *outputRef) size() int64 { return a.metadata + a.stdout + a.stderr }

// isComplete reports whether the output exists and is not truncated. The receiver may be nil.
func (a *outputRef) isComplete() bool { return a != nil && !a.partial }

// packs reads and appends to the pack files of one manifest. Only one goroutine at a time may read, and only one may write.
type packs struct {
	dir, prefix string // prefix begins the names of the packs

	reading map[string]*os.File // up to maxOpenPacks; then all are closed
	buffer  []byte              // holds the output that was read last, if that is small

	writing  *os.File // the newest pack for cacheKey
	cacheKey string
	size     int64
	dirty    bool // writing has bytes that are not fsynced
}

const (
	maxOpenPacks = 32
	smallOutput  = 64 << 10
)

func newPacks(manifestPath string) *packs {
	return &packs{dir: filepath.Dir(manifestPath), prefix: strings.TrimSuffix(filepath.Base(manifestPath), manifestSuffix), reading: map[string]*os.File{}}
}

// open returns a reader for the raw bytes of a cached output. The reader is valid until the next read from p.
func (p *packs) open(a *outputRef) (*io.SectionReader, error) {
	if p.reading[a.pack] == nil {
		if len(p.reading) == maxOpenPacks {
			p.closeReaders()
		}
		file, err := os.Open(filepath.Join(p.dir, a.pack))
		if err != nil {
			return nil, err
		}
		p.reading[a.pack] = file
	}
	all := io.NewSectionReader(p.reading[a.pack], a.offset, a.size())
	if p.buffer == nil {
		p.buffer = make([]byte, smallOutput)
	}
	if a.size() > smallOutput {
		return all, nil
	}
	_, err := io.ReadFull(all, p.buffer[:a.size()])
	return io.NewSectionReader(bytes.NewReader(p.buffer), 0, a.size()), err
}

// has reports whether a cached output is in its pack and matches its CRC. It returns false for nil.
func (p *packs) has(a *outputRef) bool {
	_, isIntact := p.verify(a)
	return isIntact
}

// verify checks a cached output against its CRC. If the output is intact, it also returns RowOutput.Metadata, which are valid until the next read from
// p.
func (p *packs) verify(a *outputRef) (metadata []byte, isIntact bool) {
	if a == nil {
		return nil, false
	}
	all, err := p.open(a)
	if err != nil {
		return nil, false
	}
	if a.size() <= smallOutput {
		return p.buffer[:a.metadata], crc32.ChecksumIEEE(p.buffer[:a.size()]) == a.check
	}
	check := crc32.NewIEEE()
	n, err := io.CopyBuffer(check, all, p.buffer)
	if err != nil || n != a.size() || check.Sum32() != a.check {
		return nil, false
	}
	output, err := p.read(a)
	if err != nil {
		return nil, false
	}
	return output.Metadata, true
}

// read returns a cached output without checking its CRC. The readers in the result are valid until the next read from p.
func (p *packs) read(a *outputRef) (*RowOutput, error) {
	all, err := p.open(a)
	if err != nil {
		return nil, err
	}
	output := &RowOutput{Metadata: make([]byte, a.metadata)}
	output.Stdout = io.NewSectionReader(all, a.metadata, a.stdout)
	output.Stderr = io.NewSectionReader(all, a.metadata+a.stdout, a.stderr)
	_, err = io.ReadFull(all, output.Metadata)
	return output, err
}

// add appends a row's output to the newest pack for a cache key, and returns its location. It does not fsync.
func (p *packs) add(cacheKey string, metadata []byte, stdout, stderr io.Reader) (*outputRef, error) {
	if err := p.openForAppend(cacheKey, false); err != nil {
		return nil, err
	}
	a := &outputRef{pack: filepath.Base(p.writing.Name()), offset: p.size}
	check := crc32.NewIEEE()
	out := bufio.NewWriter(io.MultiWriter(io.NewOffsetWriter(p.writing, p.size), check))
	var errs [4]error
	a.metadata, errs[0] = out.ReadFrom(bytes.NewReader(metadata))
	a.stdout, errs[1] = out.ReadFrom(stdout)
	a.stderr, errs[2] = out.ReadFrom(stderr)
	errs[3] = out.Flush()
	for _, err := range errs {
		if err != nil {
			_ = p.writing.Truncate(p.size) // the manifest needs room too
			return nil, err
		}
	}
	a.check = check.Sum32()
	p.size += a.size()
	p.dirty = true
	return a, nil
}

// openForAppend makes the newest pack for a cache key the one that add appends to. It creates a new pack if fresh is set or none exists.
func (p *packs) openForAppend(cacheKey string, fresh bool) error {
	if p.writing != nil && p.cacheKey == cacheKey && !fresh {
		return nil
	}
	if err := p.closeWriter(); err != nil {
		return err
	}
	start, newest := p.prefix+"."+cacheKey+".", 0
	for name := range p.sizes() {
		if rest, hasKey := strings.CutPrefix(name, start); hasKey {
			number, _ := strconv.Atoi(strings.TrimSuffix(rest, packSuffix))
			newest = max(newest, number)
		}
	}
	if fresh || newest == 0 {
		newest++
	}
	file, err := os.OpenFile(filepath.Join(p.dir, start+strconv.Itoa(newest)+packSuffix), os.O_CREATE|os.O_WRONLY, 0o666)
	if err != nil {
		return err
	}
	p.writing, p.cacheKey = file, cacheKey
	p.size, err = file.Seek(0, io.SeekEnd)
	return errors.Join(err, fsync.UserDir(p.dir))
}

// sizes returns the size on disk of each pack of the manifest, by file name.
func (p *packs) sizes() map[string]int64 {
	all := map[string]int64{}
	list, _ := os.ReadDir(p.dir) // without the folder, there are none
	for _, file := range list {
		if strings.HasPrefix(file.Name(), p.prefix+".") && strings.HasSuffix(file.Name(), packSuffix) {
			stamp, _ := StampOf(filepath.Join(p.dir, file.Name()))
			all[file.Name()] = stamp.Size
		}
	}
	return all
}

// sync fsyncs the pack that is being written, if it has new bytes.
func (p *packs) sync() error {
	if !p.dirty {
		return nil
	}
	p.dirty = false
	return fsync.File(p.writing)
}

// closeWriter fsyncs and closes the pack that is being written, if any.
func (p *packs) closeWriter() error {
	if p.writing == nil {
		return nil
	}
	err := errors.Join(p.sync(), p.writing.Close())
	p.writing = nil
	return err
}

// closeReaders closes all packs that are open for reading.
func (p *packs) closeReaders() {
	for _, file := range p.reading {
		_ = file.Close()
	}
	clear(p.reading)
}

// compactPacks garbage-collects the output cache. It copies live output out of packs that are more than half garbage, and out of the packs of other
// manifests, which may delete them. Then it saves the manifest, and deletes its own packs that are no longer needed.
func (st *store) compactPacks() error {
	needed := map[string]int64{}
	for _, e := range st.manifest.entries {
		if e.output != nil {
			needed[e.output.pack] += e.output.size()
		}
	}
	sizes := st.packs.sizes()
	stays := func(pack string) bool {
		size, isOurs := sizes[pack]
		return isOurs && needed[pack] > 0 && 2*needed[pack] >= size
	}
	moving := map[string][]entry{} // by cache key
	for _, e := range st.manifest.entries {
		if e.output != nil && !stays(e.output.pack) {
			moving[e.cacheKey] = append(moving[e.cacheKey], *e)
		}
	}
	for cacheKey, entries := range moving {
		if err := st.copyToNewPack(cacheKey, entries); err != nil {
			return err
		}
	}
	st.packs.closeReaders() // Windows deletes no open file
	if err := errors.Join(st.packs.closeWriter(), st.save()); err != nil {
		return err
	}
	for pack := range sizes {
		if !stays(pack) {
			_ = fileop.Remove(filepath.Join(st.packs.dir, pack)) // the next run tries again
		}
	}
	return nil
}

// copyToNewPack copies the cached output of entries into a new pack for a cache key, and updates the entries. It drops damaged output.
func (st *store) copyToNewPack(cacheKey string, entries []entry) error {
	if err := st.packs.openForAppend(cacheKey, true); err != nil {
		return err
	}
	for _, e := range entries {
		old := e.output
		e.output = nil
		if st.packs.has(old) {
			output, err := st.packs.read(old)
			if err == nil {
				e.output, err = st.packs.add(cacheKey, output.Metadata, output.Stdout, output.Stderr)
			}
			if err != nil {
				return err
			}
			e.output.partial = old.partial
		}
		st.manifest.put(e)
	}
	return nil
}

// lacksOutput reports whether the invocation prints the output of rows, but the cache has no complete, intact output of a success for e. Releases
// before 0.13.0 left the output of a failure in a finished entry if a retry had made the task succeed.
func (st *store) lacksOutput(inv *Invocation, e *entry) bool {
	if inv.Printer == nil {
		return false
	}
	if e.state != stateDone || !e.output.isComplete() {
		return true
	}
	metadata, isIntact := st.packs.verify(e.output)
	return !isIntact || inv.Printer.IsFailure(metadata)
}

// rowField encodes the last field of a row's manifest line: the shard number, and then the outputRef if there is one.
func (e *entry) rowField() string {
	a := e.output
	if a == nil {
		return strconv.Itoa(e.shard)
	}
	return fmt.Sprintf("%d %s %d %d %d %d %d %t", e.shard, a.pack, a.offset, a.metadata, a.stdout, a.stderr, a.check, a.partial)
}

// parseRowField decodes a text of rowField into e, and reports whether the text is valid.
func (e *entry) parseRowField(text string) (valid bool) {
	valid = true
	next := func() (word string) {
		word, text, _ = strings.Cut(text, " ")
		return word
	}
	number := func() int64 {
		n, err := strconv.ParseInt(next(), 10, 64)
		valid = valid && err == nil && n >= 0
		return n
	}
	e.shard = int(number())
	if text == "" {
		return valid
	}
	e.output = &outputRef{pack: next(), offset: number(), metadata: number(), stdout: number(), stderr: number(), check: uint32(number())}
	e.output.partial = next() == "true"
	return valid && !strings.ContainsAny(e.output.pack, `/\`)
}
