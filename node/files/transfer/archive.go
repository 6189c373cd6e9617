package transfer

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

// UploadArchive stores the files of a tar archive, in which each is named by its SHA-256. It stops at the first fault, and keeps the files
// before it.
func (s *Service) UploadArchive(ctx context.Context, from io.Reader) error {
	var group filestore.Group
	archive := tar.NewReader(from)
	for {
		head, err := archive.Next()
		if err == io.EOF {
			return group.Commit()
		} else if err != nil {
			err = task.NewProblem(task.ErrInvalid, "the tar archive cannot be read: "+err.Error(), "")
		} else if err = s.receive(ctx, &group, head, archive); err != nil {
			err = fmt.Errorf("%s: %w", task.ShowFile(head.Name), err)
		}
		if err != nil {
			return cmp.Or(group.Commit(), err)
		}
	}
}

// receive adds one entry of an archive to a group, unless the store has it.
func (s *Service) receive(ctx context.Context, group *filestore.Group, head *tar.Header, content io.Reader) error {
	sum := task.Sum(head.Name)
	if head.Typeflag != tar.TypeReg || !sum.Valid() || head.Size > task.MaxFileSize {
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("each entry must be a file of up to %s whose name is its SHA-256 in lower case", task.Bytes(task.MaxFileSize)), "")
	}
	s.claim(ctx, sum)
	defer s.claim(ctx, sum)
	err := addTo(ctx, s.store, group, task.File{Sum: sum, Size: head.Size}, content)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return task.NewProblem(task.ErrInvalid, "the tar archive ends within this file", "")
	}
	return err
}

// addTo adds a file to a group, unless the store has it. content begins with the file's first byte.
func addTo(ctx context.Context, store *filestore.Store, group *filestore.Group, f task.File, content io.Reader) error {
	if store.Has(ctx, f.Sum) {
		return nil
	}
	in, err := store.Begin(f.Sum)
	if err != nil {
		return err
	}
	arrived := min(in.Size(), f.Size)
	if err = filestore.CopyN(ctx, io.Discard, content, arrived); err == nil {
		err = in.Append(ctx, content, f.Size-arrived)
	}
	if err != nil {
		in.Close()
		return err
	}
	return group.Add(ctx, in)
}
