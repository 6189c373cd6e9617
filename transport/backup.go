package transport

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"golang.org/x/crypto/scrypt"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// A backup file is encrypted: it holds the key that signs new members, and the environment of every job.
//
//	"LANJOBS BACKUP\x01" | header length uint32 | header in plain JSON | state encrypted with AES-256-GCM | files
//
// scrypt derives the encryption key from a passphrase. That key also authenticates the unencrypted header. Only formatWithFiles has the last
// part (backupfiles.go).
const (
	backupMagic   = "LANJOBS BACKUP\x01"
	maxBackupHead = 64 << 10
	// BackupFormat is the format of the state, and of a backup file that holds nothing else.
	BackupFormat = 1
	// formatWithFiles is the newest format that this binary reads. Releases up to 0.13.0 refuse it.
	formatWithFiles = 2
	// MinPassphrase is the minimum length of a passphrase. An attacker who has the file can guess without limit.
	MinPassphrase = 8
)

// With these parameters, scrypt needs 128 MB of memory and about half a second.
const (
	scryptN, scryptR, scryptP = 1 << 17, 8, 1
	maxScryptN                = 1 << 22
)

// BackupHead is the header of a backup: which cluster it is from, and when.
type BackupHead struct {
	Format     int       `json:"format"`
	Cluster    string    `json:"cluster"`
	ClusterID  string    `json:"cluster_id"`
	Index      uint64    `json:"index"`      // the index of the last Raft entry in the backup
	Generation uint64    `json:"generation"` // rises with each recovery or restore of the cluster
	Created    time.Time `json:"created"`
	Level      int       `json:"level"`   // the newest version of the replicated state that all members support
	Version    string    `json:"version"` // the lanjobs version that made the backup
	Node       string    `json:"made_on"`
	Digest     string    `json:"digest"` // the SHA-256 of the replicated state, in hexadecimal
	// Seeds are the addresses of the members. They are stored only in the encrypted part of the backup.
	Seeds []string `json:"seeds,omitempty"`
}

// HasFiles reports whether the header is that of a backup file in which files follow the state.
func (h *BackupHead) HasFiles() bool { return h.Format == formatWithFiles }

// sealedHead is a BackupHead with the parameters needed for decryption.
type sealedHead struct {
	BackupHead
	Salt    []byte `json:"salt"`
	ScryptN int    `json:"scrypt_n"`
	Nonce   []byte `json:"nonce"`
	// StateBytes is the length of the encrypted state, if files follow it.
	StateBytes int64 `json:"state_bytes,omitempty"`
}

// SplitBackup splits the response of GET /v1/backup into its header and the state.
func SplitBackup(plain []byte) (*BackupHead, []byte, error) {
	line, state, ok := bytes.Cut(plain, []byte("\n"))
	h := &BackupHead{}
	if !ok || json.Unmarshal(line, h) != nil || h.ClusterID == "" {
		return nil, nil, badBackup("it has no header")
	}
	if h.Format > BackupFormat {
		return nil, nil, newerBackup(h)
	}
	return h, state, nil
}

func badBackup(why string) error {
	return task.NewProblem(task.ErrInvalid, "this is not a lanjobs backup, or it is damaged: "+why+".", "Use another backup file.")
}

func newerBackup(h *BackupHead) error {
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("the backup was made by lanjobs %s in a format that this version does not know: nothing was changed.", h.Version),
		"Use that version or a newer one: "+paste.Command("lanjobs help upgrade"))
}

// CheckPassphrase refuses a passphrase that is too short.
func CheckPassphrase(passphrase []byte) error {
	if len(passphrase) < MinPassphrase {
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("the passphrase has %d characters: use at least %d, for example four words.", len(passphrase), MinPassphrase), "")
	}
	return nil
}

// SealBackup encrypts the response of GET /v1/backup into a backup file without files.
func SealBackup(plain, passphrase []byte) ([]byte, error) {
	file, _, err := sealState(plain, passphrase, BackupFormat)
	return file, err
}

// sealState returns the beginning of a backup file, up to the end of the state, and its key.
func sealState(plain, passphrase []byte, format int) (file []byte, key cipher.Block, err error) {
	if err := CheckPassphrase(passphrase); err != nil {
		return nil, nil, err
	}
	inner, _, err := SplitBackup(plain)
	if err != nil {
		return nil, nil, err
	}
	head := sealedHead{BackupHead: *inner, Salt: make([]byte, 16), ScryptN: scryptN, Nonce: make([]byte, 12)}
	head.Format = format
	head.Seeds = nil
	_, _ = rand.Read(head.Salt) // crypto/rand never returns an error
	_, _ = rand.Read(head.Nonce)
	key, seal, err := backupKey(passphrase, &head)
	if err != nil {
		return nil, nil, err
	}
	if head.HasFiles() {
		head.StateBytes = int64(len(plain) + seal.Overhead())
	}
	text, err := json.Marshal(head)
	if err != nil {
		return nil, nil, err
	}
	file = append([]byte(backupMagic), binary.BigEndian.AppendUint32(nil, uint32(len(text)))...)
	file = append(file, text...)
	return seal.Seal(file, head.Nonce, plain, file), key, nil
}

// backupKey returns the key of a backup file, and the cipher of its state.
func backupKey(passphrase []byte, h *sealedHead) (cipher.Block, cipher.AEAD, error) {
	derived, err := scrypt.Key(passphrase, h.Salt, h.ScryptN, scryptR, scryptP, 32)
	if err != nil {
		return nil, nil, err
	}
	key, err := aes.NewCipher(derived)
	if err != nil {
		return nil, nil, err
	}
	seal, err := cipher.NewGCM(key)
	return key, seal, err
}

// ReadBackupHead reads the unencrypted header of a backup file, and nothing after it.
func ReadBackupHead(file io.Reader) (*BackupHead, error) {
	h, _, err := readHead(file)
	if err != nil {
		return nil, err
	}
	return &h.BackupHead, nil
}

// readHead returns the header of a backup file, and all bytes up to its end.
func readHead(file io.Reader) (h *sealedHead, beginning []byte, err error) {
	const n = len(backupMagic)
	beginning, err = io.ReadAll(io.LimitReader(file, int64(n)+4))
	if err != nil {
		return nil, nil, err
	}
	if len(beginning) < n+4 || !bytes.HasPrefix(beginning, []byte(backupMagic[:n-1])) {
		return nil, nil, badBackup("the file signature is missing")
	}
	size := int64(binary.BigEndian.Uint32(beginning[n:]))
	text, err := io.ReadAll(io.LimitReader(file, min(size, maxBackupHead)))
	if err != nil {
		return nil, nil, err
	}
	if int64(len(text)) < size {
		return nil, nil, badBackup("its header is incomplete")
	}
	h = &sealedHead{}
	if err := json.Unmarshal(text, h); err != nil {
		return nil, nil, badBackup("its header cannot be read")
	}
	if h.Format > formatWithFiles || beginning[n-1] != backupMagic[n-1] {
		return nil, nil, newerBackup(&h.BackupHead)
	}
	return h, append(beginning, text...), nil
}

// SealedBackup is a backup file that was read up to the end of its state.
type SealedBackup struct {
	head      *sealedHead
	beginning []byte // the bytes before the state
	state     []byte
	rest      io.Reader
}

// ReadBackup reads the header and the state of a backup file. It checks the header first, because a wrong file may be larger than the
// memory. The file must stay open for Backup.EachFile.
func ReadBackup(file io.Reader) (*SealedBackup, error) {
	head, beginning, err := readHead(file)
	if err != nil {
		return nil, err
	}
	from := file
	if head.HasFiles() {
		from = io.LimitReader(file, head.StateBytes)
	}
	state, err := io.ReadAll(from)
	return &SealedBackup{head: head, beginning: beginning, state: state, rest: file}, err
}

// Backup is a backup whose state is decrypted.
type Backup struct {
	State []byte // the response of GET /v1/backup

	files *recordReader // nil if there are none
}

// ErrPassphrase means that a backup cannot be decrypted. Either the passphrase is wrong or the file is damaged.
var ErrPassphrase = errors.New("the passphrase does not open this backup")

// Open decrypts the state with a passphrase.
func (s *SealedBackup) Open(passphrase []byte) (*Backup, error) {
	if s.head.ScryptN > maxScryptN {
		return nil, badBackup("its header is invalid")
	}
	key, seal, err := backupKey(passphrase, s.head)
	if err != nil || len(s.head.Nonce) != seal.NonceSize() {
		return nil, badBackup("its header is invalid")
	}
	plain, err := seal.Open(nil, s.head.Nonce, s.state, s.beginning)
	if err != nil {
		return nil, ErrPassphrase
	}
	if !s.head.HasFiles() {
		return &Backup{State: plain}, nil
	}
	records, err := newRecordCipher(key)
	return &Backup{State: plain, files: &recordReader{recordCipher: records, from: s.rest}}, err
}

// RestoreView describes the result of a restore, or the backup's content in a dry run.
type RestoreView struct {
	BackupHead
	Node          string      `json:"node,omitempty"`
	Fingerprint   string      `json:"ca_fingerprint,omitempty"`
	Addresses     []string    `json:"addresses,omitempty"`
	NewGeneration uint64      `json:"new_generation,omitempty"`
	Jobs          int         `json:"unfinished_jobs"`
	Machines      []string    `json:"machines"` // the members in the backup; after a restore, only those that may rejoin
	Clients       []string    `json:"clients"`  // the clients in the backup; after a restore, only those that keep access
	Tokens        int         `json:"tokens"`   // the number of join and login tokens, all of which a restore revokes
	Schedules     []string    `json:"schedules,omitempty"`
	FinishedJobs  int         `json:"finished_jobs"`
	NewestJobs    []BackupJob `json:"newest_jobs,omitempty"` // a few jobs in any state, the newest first
	// Withdrawn lists the machines and clients in the backup whose access the restore revoked.
	Withdrawn []string `json:"withdrawn,omitempty"`
	// MissingFiles lists the input files that schedules and unfinished jobs need, and that a backup does not hold.
	MissingFiles []MissingFiles `json:"missing_files,omitempty"`
	// Unfetched names the jobs whose results nobody has fetched. No backup holds results.
	Unfetched []string `json:"-"`
	// NewDefaults tells a person which schedules get today's defaults, or is empty.
	NewDefaults string `json:"-"`
	// FilesProblem says why a restore has not stored all files that the backup holds.
	FilesProblem string `json:"files_problem,omitempty"`
}

// BackupJob describes a job in a backup.
type BackupJob struct {
	ID        task.JobID    `json:"id"`
	Name      string        `json:"name"`
	State     task.JobState `json:"state"`
	Submitted time.Time     `json:"submitted"`
}

// MissingFiles names the files of one schedule or job that a backup does not hold.
type MissingFiles struct {
	Schedule string     `json:"schedule,omitempty"`
	Job      task.JobID `json:"job,omitempty"`
	Files    []string   `json:"files"`

	Stored []task.File `json:"-"` // the files that Files names
}

// NewMissingFiles returns the MissingFiles of a schedule or a job.
func NewMissingFiles(schedule string, job task.JobID, files []task.File) MissingFiles {
	return MissingFiles{Schedule: schedule, Job: job, Files: task.Map(files, func(f task.File) string { return f.Name }), Stored: files}
}

// StillMissing returns a list without the files that a backup holds after its state.
func StillMissing(list []MissingFiles, held map[task.Sum]bool) (missing []MissingFiles) {
	for _, m := range list {
		files := slices.DeleteFunc(slices.Clone(m.Stored), func(f task.File) bool { return held[f.Sum] })
		if len(files) > 0 {
			missing = append(missing, NewMissingFiles(m.Schedule, m.Job, files))
		}
	}
	return missing
}
