package files

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"

	"lanjobs/task"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/localsock"
)

// Paths are the files of one attempt. The runner's folder contains:
//
//	attempt/X/            LANJOBS_DIR of execution X, removed by Forget; next to it X.checkpoint, X.seq, X.range, X.item, X.incoming/,
//	                      X.saving/, X.output, X.watch, X.stop, X.script
//	log/X.0 …             its output, kept as long as its job, if there is room; or an entry of log/short-….pack
//	copies/N/X.0 …        copies of the output of node N
//	guard/ID.journal      the attempts of guard ID; ID.log is its own log
//	setup/                what the setup scripts of jobs have made; see package setupcache
//	sent/                 what jobs have put into workdirs; see package sent
//	bin/lanjobs           a link to this binary, if that has another name
//	s/                    sockets: X of attempts, g-ID of guards; in another folder if these paths would be too long
//
// On a Mac, those that tasks see may be in an outside folder; see Holder.
type Paths struct {
	Dir, Checkpoint, Seq, Range, Output, Stop, Script, Socket string
	Item, Incoming                                            string // for lanjobs task next: the current item, and its file while it is downloaded
	Stamps                                                    string // the state of a batch's item files before its start
}

// AttemptPaths returns the paths of an execution. dir is the Holder of the attempts, sockets the folder of sockets.
func AttemptPaths(dir, sockets string, x task.ExecutionID) Paths {
	base := filepath.Join(dir, Attempts, string(x))
	return Paths{
		Dir: base, Checkpoint: base + ".checkpoint", Seq: base + ".seq", Range: base + ".range", Output: base + ".output", Stop: base + ".stop", Script: base + ".script",
		Item: base + ".item", Incoming: base + ".incoming", Stamps: base + ".stamps", Socket: filepath.Join(sockets, string(x)),
	}
}

// Saving returns the folder into which checkpoint_every copies the files of an attempt.
func (p Paths) Saving() string { return p.Dir + ".saving" }

// Watch returns the file in which the node notes the outputs that an attempt has lost, or may lose.
func (p Paths) Watch() string { return p.Dir + ".watch" }

func LogDir(dir string) string { return filepath.Join(dir, "log") }

// MaxSocketPath is the longest path of a socket on macOS. Linux allows 107 bytes.
const MaxSocketPath = 103

// longestSocketName is the length of the longest file name of a socket, that of an attempt with the largest fence.
const longestSocketName = len(NewSockets + "/x3w5e11264sgsf")

// SocketDir returns a private folder for sockets whose paths are short enough, wherever the data folder is. The result depends only on the
// data folder, so that a restarted node finds the same one.
func SocketDir(dir string) (string, error) {
	own, moved := filepath.Join(dir, Sockets), filepath.Join(Holder(dir, Sockets), Sockets)
	if max(len(own), len(moved))+1+longestSocketName <= MaxSocketPath { // an earlier version uses own
		return moved, os.MkdirAll(moved, 0o700)
	}
	parent := "/tmp" // TMPDIR is not used, because it depends on how the node was started
	if runtime.GOOS == "windows" {
		parent = os.TempDir()
	}
	sum := sha256.Sum256([]byte(dir))
	short := filepath.Join(parent, fmt.Sprintf("lanjobs-%d-%x", os.Getuid(), sum[:4]))
	if len(short)+1+longestSocketName > MaxSocketPath {
		return "", fmt.Errorf("the path of the data folder is too long for sockets (%d bytes; a socket's whole path may have %d), and the fallback %s is also too long", len(dir), MaxSocketPath, parent)
	}
	if err := os.Mkdir(short, 0o700); err != nil && !os.IsExist(err) {
		return "", err
	}
	return short, checkPrivate(short)
}

// checkPrivate returns an error if another user owns or can read the directory. In /tmp, another user could have created it first.
func checkPrivate(dir string) error {
	info, err := os.Lstat(dir)
	if err != nil {
		return err
	}
	hasModes := runtime.GOOS != "windows"
	isOpenToOthers := hasModes && (info.Mode().Perm()&^0o011 != 0o700 || !OwnedByUs(info))
	if !info.IsDir() || isOpenToOthers {
		return fmt.Errorf("%s is not a private folder of this user; remove it", dir)
	}
	return nil
}

// NewSockets is the name of the private subfolder in which ListenUnix creates a socket before moving it into place.
const NewSockets = "n"

// Socket is a Unix listener whose socket file was renamed. It overrides Close, which would remove the old path.
type Socket struct {
	*net.UnixListener
	path string
}

// Close closes the listener and removes its file.
func (s Socket) Close() error { return errors.Join(s.UnixListener.Close(), fileop.Remove(s.path)) }

// ListenUnix creates a socket that only its owner can use, replacing any stale socket at path. It creates the socket in a private
// folder and then moves it, so that other users cannot connect before its permissions are set.
func ListenUnix(path string, o Owner) (net.Listener, error) {
	made := filepath.Join(filepath.Dir(path), NewSockets, filepath.Base(path))
	if runtime.GOOS == "windows" { // Windows cannot rename an open socket; the final folder is private there anyway
		made = path
	}
	if err := fileop.Remove(made); err != nil && !os.IsNotExist(err) {
		return nil, err
	}
	if runtime.GOOS == "windows" {
		return localsock.Listen(path)
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: made, Net: "unix"})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false)
	if err = os.Chmod(made, 0o600); err == nil {
		err = o.Give(made)
	}
	if err == nil {
		err = fileop.Rename(made, path)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close(), fileop.Remove(made))
	}
	return Socket{l, path}, nil
}

// ReadRegular reads a file that a task may replace or write to at the same time. It checks the file after opening it, when the task can no
// longer replace it. Opening a named pipe does not block.
func ReadRegular(path string, limit int64) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("it is not a regular file")
	}
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("the file has more than %d bytes: %w", limit, task.ErrTooLarge)
	}
	return data, err
}

// WriteWhole writes a file in one step, so that readers never see a part of it (on Windows: unless one has it open). If the disk is full,
// it leaves nothing behind.
func WriteWhole(path string, data []byte, mode os.FileMode) error {
	return Owner{}.writeWhole(path, data, mode)
}

func (o Owner) writeWhole(path string, data []byte, mode os.FileMode) error {
	next := path + Unfinished
	err := cmp.Or(os.WriteFile(next, data, mode), o.Give(next))
	if err == nil {
		err = fileop.TryRename(next, path)
		if err != nil && runtime.GOOS == "windows" { // Windows cannot replace a file that the task has open, but may overwrite it
			_ = fileop.Remove(next)
			return os.WriteFile(path, data, mode)
		}
	}
	if err != nil {
		_ = fileop.Remove(next)
	}
	return err
}

// Unfinished is the extension of files that are still being written.
const Unfinished = ".new"

// Reason returns the cause of an *fs.PathError without the path.
func Reason(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return p.Err
	}
	return err
}

func GuardDir(dir string) string { return filepath.Join(dir, "guard") }

func JournalPath(dir, id string) string { return filepath.Join(GuardDir(dir), id+".journal") }

// LauncherTail is a file in the private directory of a launcher. If it exists, the ledger gets its text instead of the end of the log.
const LauncherTail = "tail"

// MarkName is the environment variable by which lanjobs recognizes the processes of an attempt. It holds the attempt's private directory.
// An execution id would not be unique if nodes of two clusters share a machine.
const MarkName = "LANJOBS_DIR"

// MarkPrefix returns the common prefix of the LANJOBS_DIR=… entries in the environments of a runner's tasks.
func MarkPrefix(dir string) string {
	return MarkName + "=" + filepath.Join(Holder(dir, Attempts), Attempts) + string(filepath.Separator)
}

// Owner is the user who owns the files of an attempt. The zero value is the node's own user.
type Owner struct {
	UID, GID int `json:",omitempty"`
}

// Give makes o the owner of a file.
func (o Owner) Give(path string) error {
	if o == (Owner{}) {
		return nil
	}
	return os.Lchown(path, o.UID, o.GID)
}

// SaveCheckpoint writes a checkpoint to disk. It writes the sequence number before the data, so that the number is not reused if
// the node crashes between the two writes.
func SaveCheckpoint(p Paths, o Owner, cp *task.Checkpoint) error {
	if err := WriteWhole(p.Seq, strconv.AppendUint(nil, cp.Seq, 10), 0o600); err != nil {
		return err
	}
	return o.writeWhole(p.Checkpoint, cp.Data, 0o600)
}

// LoadCheckpoint returns the last stored checkpoint, or nil if there is none.
func LoadCheckpoint(p Paths) *task.Checkpoint {
	text, _ := ReadRegular(p.Seq, 32) // after a read error, ParseUint fails below
	seq, err := strconv.ParseUint(string(text), 10, 64)
	if err != nil {
		return nil
	}
	data, err := ReadRegular(p.Checkpoint, task.MaxCheckpointBytes)
	if err != nil {
		return nil
	}
	return &task.Checkpoint{Seq: seq, Data: data}
}

// RemoveTree removes a directory, or whatever a task has put in its place. It removes links and does not follow them.
func RemoveTree(dir string) error {
	root, err := os.OpenRoot(filepath.Dir(dir))
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	return removeIn(root, filepath.Base(dir))
}

// ClearDir removes everything in a directory. The caller must ensure that no other user can replace the directory with a link.
func ClearDir(dir string) error {
	if err := os.Chmod(dir, 0o700); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	entries, err := fs.ReadDir(root.FS(), ".")
	errs := []error{err}
	for _, e := range entries {
		errs = append(errs, removeIn(root, e.Name()))
	}
	return errors.Join(errs...)
}

// removeIn removes a file or directory. It also removes read-only folders, which some tools create for their downloads.
func removeIn(root *os.Root, name string) error {
	err := fileop.RemoveAllIn(root, name)
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	_ = fs.WalkDir(root.FS(), name, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() {
			_ = root.Chmod(path, 0o700) // fails for folders of other users, which RemoveAll reports below
		}
		return nil
	})
	return fileop.RemoveAllIn(root, name)
}
