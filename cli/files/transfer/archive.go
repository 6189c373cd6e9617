package transfer

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"slices"

	"golang.org/x/sync/errgroup"

	"lanjobs/cli/command"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

const (
	// smallFileBytes is the size up to which a file is uploaded in an archive with others. It bounds an archive to 16 MiB.
	smallFileBytes = 64 << 10
	// maxSingleUploads is the number of small files up to which each gets a request of its own.
	maxSingleUploads = 2 * parallelTransfers
)

// uploadSmallFiles uploads the small files that the node lacks in tar archives, and reports whether there were enough to try. It ignores
// errors: the caller uploads what is still missing file by file, which gives a precise error.
func uploadSmallFiles(ctx context.Context, c *command.Call, spec *task.Spec, files []task.File, missing map[task.Sum]int64) bool {
	seen := map[task.Sum]bool{}
	small := slices.DeleteFunc(slices.Clone(files), func(f task.File) bool {
		_, lacks := missing[f.Sum]
		isDuplicate := seen[f.Sum]
		seen[f.Sum] = true
		return !lacks || isDuplicate || f.Size > smallFileBytes || f.IsFolder()
	})
	if len(small) <= maxSingleUploads {
		return false
	}
	uploads, groupCtx := errgroup.WithContext(ctx)
	uploads.SetLimit(parallelTransfers)
	for batch := range slices.Chunk(small, filestore.MaxGroup) {
		uploads.Go(func() error {
			if groupCtx.Err() != nil {
				return nil
			}
			return uploadArchive(ctx, c, spec, batch) // not cancelled by another's failure, or the node could still be writing its files afterwards
		})
	}
	_ = uploads.Wait()
	return true
}

// uploadArchive uploads files in one request, as a tar archive whose entries are named by checksum.
func uploadArchive(ctx context.Context, c *command.Call, spec *task.Spec, files []task.File) error {
	const perEntry = 1024 // the header and the padding
	body := bytes.NewBuffer(make([]byte, 0, int(task.TotalSize(files))+(len(files)+1)*perEntry))
	archive := tar.NewWriter(body)
	for _, f := range files {
		file, err := os.Open(PathOf(spec, f.Name))
		if err != nil {
			return err
		}
		if err = archive.WriteHeader(&tar.Header{Name: string(f.Sum), Size: f.Size}); err == nil {
			_, err = io.CopyN(archive, file, f.Size)
		}
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	resp, err := c.API.Open(ctx, apitype.UploadFiles.With(&apitype.Raw{Body: body}).Request)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}
