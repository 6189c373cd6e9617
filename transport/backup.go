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
	"time"

	"golang.org/x/crypto/scrypt"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// A backup file is encrypted: it holds the key that signs new members, and the environment of every job.
//
//	"LANJOBS BACKUP\x01" | header length uint32 | header in plain JSON | content encrypted with AES-256-GCM
//
// scrypt derives the encryption key from a passphrase. That key also authenticates the unencrypted header.
const (
	backupMagic   = "LANJOBS BACKUP\x01"
	maxBackupHead = 64 << 10
	// BackupFormat is the newest format that this binary reads.
	BackupFormat = 1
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

// sealedHead is a BackupHead with the parameters needed for decryption.
type sealedHead struct {
	BackupHead
	Salt    []byte `json:"salt"`
	ScryptN int    `json:"scrypt_n"`
	Nonce   []byte `json:"nonce"`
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

// SealBackup encrypts the response of GET /v1/backup into a backup file.
func SealBackup(plain, passphrase []byte) ([]byte, error) {
	if err := CheckPassphrase(passphrase); err != nil {
		return nil, err
	}
	inner, _, err := SplitBackup(plain)
	if err != nil {
		return nil, err
	}
	head := sealedHead{BackupHead: *inner, Salt: make([]byte, 16), ScryptN: scryptN, Nonce: make([]byte, 12)}
	head.Seeds = nil
	_, _ = rand.Read(head.Salt) // crypto/rand never returns an error
	_, _ = rand.Read(head.Nonce)
	seal, err := backupSeal(passphrase, &head)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(head)
	if err != nil {
		return nil, err
	}
	file := append([]byte(backupMagic), binary.BigEndian.AppendUint32(nil, uint32(len(text)))...)
	file = append(file, text...)
	return seal.Seal(file, head.Nonce, plain, file), nil
}

func backupSeal(passphrase []byte, h *sealedHead) (cipher.AEAD, error) {
	key, err := scrypt.Key(passphrase, h.Salt, h.ScryptN, scryptR, scryptP, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// ReadBackupHead reads the unencrypted header of a backup file. It reads only the beginning of the file.
func ReadBackupHead(file io.Reader) (*BackupHead, error) {
	beginning, err := io.ReadAll(io.LimitReader(file, int64(len(backupMagic))+4+maxBackupHead))
	if err != nil {
		return nil, err
	}
	h, _, err := splitFile(beginning)
	if err != nil {
		return nil, err
	}
	return &h.BackupHead, nil
}

// ReadBackup reads a whole backup file. It checks the header first, because a wrong file may be larger than the memory.
func ReadBackup(file io.Reader) ([]byte, error) {
	var content bytes.Buffer
	if _, err := ReadBackupHead(io.TeeReader(file, &content)); err != nil {
		return nil, err
	}
	_, err := content.ReadFrom(file)
	return content.Bytes(), err
}

func splitFile(file []byte) (h *sealedHead, begin int, err error) {
	n := len(backupMagic)
	if len(file) < n+4 || string(file[:n-1]) != backupMagic[:n-1] {
		return nil, 0, badBackup("the file signature is missing")
	}
	size := int(binary.BigEndian.Uint32(file[n:]))
	begin = n + 4 + size
	if size > maxBackupHead || begin > len(file) {
		return nil, 0, badBackup("its header is incomplete")
	}
	h = &sealedHead{}
	if err := json.Unmarshal(file[n+4:begin], h); err != nil {
		return nil, 0, badBackup("its header cannot be read")
	}
	if h.Format > BackupFormat || file[n-1] != backupMagic[n-1] {
		return nil, 0, newerBackup(&h.BackupHead)
	}
	return h, begin, nil
}

// ErrPassphrase means that a backup cannot be decrypted. Either the passphrase is wrong or the file is damaged.
var ErrPassphrase = errors.New("the passphrase does not open this backup")

// OpenBackup decrypts a backup file with its passphrase.
func OpenBackup(file, passphrase []byte) ([]byte, error) {
	h, begin, err := splitFile(file)
	if err != nil {
		return nil, err
	}
	if h.ScryptN > maxScryptN {
		return nil, badBackup("its header is invalid")
	}
	seal, err := backupSeal(passphrase, h)
	if err != nil || len(h.Nonce) != seal.NonceSize() {
		return nil, badBackup("its header is invalid")
	}
	plain, err := seal.Open(nil, h.Nonce, file[begin:], file[:begin])
	if err != nil {
		return nil, ErrPassphrase
	}
	return plain, nil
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
}
