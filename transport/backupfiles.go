package transport

import (
	"cmp"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"

	"lanjobs/task"
)

// The files of a backup may be larger than the memory, so they are encrypted in records:
//
//	record   length uint32 | random nonce | up to maxRecord bytes, encrypted with AES-256-GCM, which also authenticates the record's number
//	file     a record with its size and checksum in JSON | records with its content | an empty record
//	files    any number of files | an empty record
//
// A file whose source has failed ends early, or has another checksum. The backup does not hold such a file, but is not damaged.
const maxRecord = 1 << 20

// recordCipher numbers the records, so that nobody can remove or reorder them.
type recordCipher struct {
	seal  cipher.AEAD
	count uint64
}

func newRecordCipher(key cipher.Block) (recordCipher, error) {
	seal, err := cipher.NewGCMWithRandomNonce(key)
	return recordCipher{seal: seal}, err
}

func (c *recordCipher) nextNumber() []byte {
	c.count++
	return binary.BigEndian.AppendUint64(nil, c.count)
}

// BackupWriter writes a backup file with files.
type BackupWriter struct {
	recordCipher
	to            io.Writer
	plain, sealed []byte // buffers for one record
	err           error  // of the first write that has failed
}

// NewBackupWriter encrypts and writes the response of GET /v1/backup. The caller adds the files, and must then call Close.
func NewBackupWriter(to io.Writer, plain, passphrase []byte) (*BackupWriter, error) {
	beginning, key, err := sealState(plain, passphrase, formatWithFiles)
	if err != nil {
		return nil, err
	}
	records, err := newRecordCipher(key)
	if err != nil {
		return nil, err
	}
	_, err = to.Write(beginning)
	return &BackupWriter{recordCipher: records, to: to, plain: make([]byte, maxRecord)}, err
}

// Add reads the next f.Size bytes of from, and reports whether the backup now holds the file. It does not if from fails or has another
// content, or if the backup cannot be written. Close returns the error of that last case.
func (w *BackupWriter) Add(f task.File, from io.Reader) (isHeld bool) {
	head, _ := json.Marshal(task.File{Size: f.Size, Sum: f.Sum}) // it has only texts and numbers
	w.write(head)
	sum := sha256.New()
	content := io.TeeReader(io.LimitReader(from, f.Size), sum)
	for w.err == nil {
		n, err := io.ReadFull(content, w.plain)
		if n > 0 {
			w.write(w.plain[:n])
		}
		if err != nil {
			break
		}
	}
	w.write(nil)
	return w.err == nil && hex.EncodeToString(sum.Sum(nil)) == string(f.Sum)
}

// Close ends the backup, and returns the first error of writing it.
func (w *BackupWriter) Close() error {
	w.write(nil)
	return w.err
}

func (w *BackupWriter) write(record []byte) {
	if w.err != nil {
		return
	}
	w.sealed = binary.BigEndian.AppendUint32(w.sealed[:0], uint32(len(record)+w.seal.Overhead()))
	w.sealed = w.seal.Seal(w.sealed, nil, record, w.nextNumber())
	_, w.err = w.to.Write(w.sealed)
}

// EachFile reads the files of a backup, which works only once. It calls use for each, which need not read the content, and returns the
// checksums of those that are whole and for which use has succeeded. After an error of use about a whole file, it goes on, and returns the
// first such error. It stops at damage.
func (b *Backup) EachFile(use func(f task.File, content io.Reader) error) (held map[task.Sum]bool, err error) {
	held = map[task.Sum]bool{}
	for b.files != nil {
		head, damage := b.files.next()
		if len(head) == 0 {
			return held, cmp.Or(damage, err)
		}
		var f task.File
		if json.Unmarshal(head, &f) != nil {
			return held, errDamagedFiles
		}
		sum := sha256.New()
		content := io.TeeReader(&contentReader{records: b.files}, sum)
		failure := use(f, content)
		if _, damage := io.Copy(io.Discard, content); damage != nil {
			return held, damage
		}
		if hex.EncodeToString(sum.Sum(nil)) == string(f.Sum) {
			held[f.Sum] = failure == nil
			err = cmp.Or(err, failure)
		}
	}
	return held, nil
}

var errDamagedFiles = task.NewProblem(task.ErrInvalid, "the files in the backup are damaged or cut off.", "Its state is intact. For the files, use another backup.")

// recordReader decrypts the records of a backup.
type recordReader struct {
	recordCipher
	from   io.Reader
	buffer []byte
}

// next returns a record, which is valid until the next call.
func (r *recordReader) next() ([]byte, error) {
	if err := r.fill(4); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(r.buffer)
	if size > uint32(maxRecord+r.seal.Overhead()) {
		return nil, errDamagedFiles
	}
	if err := r.fill(int(size)); err != nil {
		return nil, err
	}
	record, err := r.seal.Open(r.buffer[:0], nil, r.buffer, r.nextNumber())
	if err != nil {
		return nil, errDamagedFiles
	}
	return record, nil
}

// fill reads the next n bytes into the buffer.
func (r *recordReader) fill(n int) error {
	r.buffer = append(r.buffer[:0], make([]byte, n)...)
	_, err := io.ReadFull(r.from, r.buffer)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errDamagedFiles
	}
	return err
}

// contentReader reads the records of one file, up to the empty one.
type contentReader struct {
	records *recordReader
	rest    []byte
	err     error
}

func (c *contentReader) Read(p []byte) (int, error) {
	if len(c.rest) == 0 && c.err == nil {
		c.rest, c.err = c.records.next()
	}
	if len(c.rest) == 0 {
		c.err = cmp.Or(c.err, io.EOF)
		return 0, c.err
	}
	n := copy(p, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}
