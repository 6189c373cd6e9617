package nodeadmin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// backupSave writes one backup file, with the files of the schedules.
type backupSave struct {
	call    *command.Call
	state   []byte                   // the response of GET /v1/backup
	missing []transport.MissingFiles // what the backup does not hold so far
	cause   error                    // why the node cannot be asked for files, if that is so
}

func isOfSchedule(m transport.MissingFiles) bool { return m.Schedule != "" }

// isIncomplete reports whether the backup lacks files that it should hold.
func (s *backupSave) isIncomplete() bool {
	return !s.call.Flags.Bool("no-files") && (s.cause != nil || slices.ContainsFunc(s.missing, isOfSchedule))
}

// write writes the backup to path, and returns where the file is kept that was there.
func (s *backupSave) write(ctx context.Context, path string, passphrase []byte) (replaced.Kept, error) {
	hasFiles := s.cause == nil && s.isIncomplete()
	kept, err := replaced.Write(path, func(to io.Writer) error {
		if hasFiles {
			return s.writeWithFiles(ctx, to, passphrase)
		}
		file, err := transport.SealBackup(s.state, passphrase)
		if err == nil {
			_, err = to.Write(file)
		}
		return err
	}, s.call.Clock, nil)
	if _, isRefused := errors.AsType[*task.Problem](err); err != nil && !isRefused && ctx.Err() == nil {
		err = &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("the backup could not be written: %v", err), Cause: err}
	}
	if err == nil && hasFiles && !s.isIncomplete() && kept.Path != "" {
		s.deleteOlder(path, kept)
	}
	return kept, err
}

func (s *backupSave) writeWithFiles(ctx context.Context, to io.Writer, passphrase []byte) error {
	backup, err := transport.NewBackupWriter(to, s.state, passphrase)
	if err != nil {
		return err
	}
	defer s.call.Report.Busy("Saving the files of schedules …")()
	held := map[task.Sum]bool{}
	for _, m := range s.missing {
		if isOfSchedule(m) && s.cause == nil {
			s.cause = s.addFiles(ctx, backup, m.Stored, held)
		}
	}
	s.missing = transport.StillMissing(s.missing, held)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return backup.Close()
}

// filesPerRequest keeps a list of files below the size limit of a request.
const filesPerRequest = 200

// addFiles adds the files of a schedule that are not held yet, and notes them in held. It stops at the first that it cannot get: the files
// of a schedule are stored together, and each search for one may wait for machines that are off.
func (s *backupSave) addFiles(ctx context.Context, backup *transport.BackupWriter, files []task.File, held map[task.Sum]bool) error {
	var wanted []task.File
	isWanted := map[task.Sum]bool{}
	for _, f := range files {
		if !held[f.Sum] && !isWanted[f.Sum] {
			isWanted[f.Sum] = true
			wanted = append(wanted, task.File{Size: f.Size, Sum: f.Sum})
		}
	}
	for some := range slices.Chunk(wanted, filesPerRequest) {
		resp, err := s.call.API.Open(ctx, apitype.DownloadFiles.With(apitype.FilesBody{Files: some}).Request)
		if err != nil {
			return err
		}
		lacksOne := slices.ContainsFunc(some, func(f task.File) bool {
			held[f.Sum] = backup.Add(f, resp.Body)
			return !held[f.Sum]
		})
		_ = resp.Body.Close() // it was only read
		if lacksOne {
			break
		}
	}
	return nil
}

// deleteOlder deletes the kept backups of this name that have files and that this one supersedes, except for the newest. A nightly backup
// would otherwise fill its disk.
func (s *backupSave) deleteOlder(path string, newest replaced.Kept) {
	own, _, _ := transport.SplitBackup(s.state) // it was just sealed
	folder := replaced.Folder{Dir: filepath.Dir(path), Clock: s.call.Clock}
	deleted, err := folder.Expire(0, func(f replaced.File) bool {
		if f.Name != filepath.Base(path) || f.Day == filepath.Base(filepath.Dir(newest.Path)) {
			return false
		}
		file, err := os.Open(filepath.Join(folder.Path(), f.Day, f.Name))
		if err != nil {
			return false
		}
		defer file.Close()
		head, err := transport.ReadBackupHead(file)
		return err == nil && head.HasFiles() && supersedes(own, head)
	})
	if deleted.Files > 0 {
		s.call.Report.Note("Older backups are deleted from %s: %s", task.ShowFile(folder.Path()), deleted)
	}
	if err != nil {
		s.call.Report.Warn("Older backups in %s could not be deleted: %v", task.ShowFile(folder.Path()), err)
	}
}

// supersedes reports whether a backup continues the history of another. It does not if the cluster was restored or recovered between them,
// or if it comes from a machine that lags behind.
func supersedes(backup, other *transport.BackupHead) bool {
	isSameHistory := backup.ClusterID == other.ClusterID && backup.Generation == other.Generation
	return isSameHistory && backup.Index >= other.Index
}

// explainIncomplete returns the error for a backup that lacks files of schedules.
func (s *backupSave) explainIncomplete() error {
	why := "no machine that answers has all of them."
	cure := "Switch on the other machines and save again, or submit the job files of those schedules again."
	if s.cause != nil {
		why = "the node does not send them: " + task.Explain(s.cause).Detail
		cure = "If it runs another version than this command: " + paste.Command("lanjobs restart")
	}
	detail := "the state is saved, but not all files of schedules, because " + why
	if len(s.missing) > 0 {
		detail += "\n" + missingText(s.missing)
	}
	return &exit.Error{Code: exit.Bad, Detail: detail, Hint: cure + " · To save only the state, add --no-files."}
}
