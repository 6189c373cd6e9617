package transfer

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// parallelTransfers is how many files a command sends or receives at a time.
	parallelTransfers = 4
	// maxTries limits the tries of a file transfer. There is a pause of one second between tries.
	maxTries = 30
	// largeFileBytes is the size in bytes from which reading or uploading a file prints a progress message.
	largeFileBytes = 200e6
	// noLimit is a practically infinite timeout, for requests whose duration depends on the size of files.
	noLimit = 365 * 24 * time.Hour
)

// Send uploads the files of a job and records their checksums in the job spec. Per-shard input files are uploaded only if
// the node may not read them where they are, or if an item is a folder. With --dry-run, Send only computes the checksums.
func Send(ctx context.Context, c *command.Call, spec *task.Spec) error {
	return send(ctx, c, spec, false)
}

// SendAll uploads all files of a job, also the input files of its shards, as --upload asks. It records their checksums in the job spec.
func SendAll(ctx context.Context, c *command.Call, spec *task.Spec) error {
	return send(ctx, c, spec, true)
}

// send implements Send and SendAll. Unless uploadsItems is set, it first offers the node to read the items' files directly from the folder.
func send(ctx context.Context, c *command.Call, spec *task.Spec, uploadsItems bool) error {
	var files, items []*task.File
	addNonEmpty := func(list []task.File) {
		for i := range list {
			if list[i].Size > 0 && PathOf(spec, list[i].Name) != "" {
				files = append(files, &list[i])
			}
		}
	}
	addNonEmpty(spec.Files)
	offer := apitype.OfferBody{Dir: spec.Dir}
	for _, st := range spec.Stages {
		addNonEmpty(st.Files)
		for _, list := range st.FilesOfItems() {
			for i, f := range list {
				_, elsewhere := spec.Origin(f.Name)
				uploadsItems = uploadsItems || elsewhere || folderitem.IsArchive(f) // a folder must be read at one moment
				if PathOf(spec, f.Name) != "" && !f.IsFolder() {                    // an offer has the files of one folder
					items, offer.Names = append(items, &list[i]), append(offer.Names, f.Name)
				}
			}
		}
	}
	uploadsItems = uploadsItems || spec.Schedule != nil // an offer lasts only as long as a job
	folders, err := measureFolders(ctx, c, spec)
	if err != nil || len(files)+len(items)+folders == 0 && !spec.HasResults() {
		return err
	}
	if len(items) > 0 && !uploadsItems && !c.Opt.DryRun {
		home, err := c.API.Write(ctx, apitype.OfferFiles.With(offer), client.Limit(noLimit))
		if err == nil {
			spec.Home.Node, spec.Home.Offer = home.Node, home.Offer // Home.Waits stays
		}
		uploadsItems = errors.Is(err, task.ErrNotAllowed)
		if err != nil && !uploadsItems {
			return err
		}
		if uploadsItems {
			printOfferRefused(c, err)
		}
	}
	if uploadsItems {
		files = append(files, items...)
	}
	if err := computeSums(ctx, c, spec, files); err != nil || c.Opt.DryRun {
		return err
	}
	node, err := upload(transport.WithClaim(ctx, transport.Claim{ID: claimID()}), c, spec)
	spec.Home.Node = node
	return err
}

// printOfferRefused prints why the node cannot read the inputs directly, so that they are uploaded. It is silent with a login, where that
// is expected.
func printOfferRefused(c *command.Call, refusal error) {
	if c.Reach.UsesLogin() {
		return
	}
	c.Report.Note("lanjobs: note: the files of the tasks are copied to the data disk first, because %s", exit.Sentence(refusal.Error()))
	if hint := task.Explain(refusal).Hint; hint != "" {
		c.Report.Note("%s%s", exit.Indent, hint)
	}
}

// IsReadInPlace reports whether the node can read the named inputs directly from the job's folder, so that they need no upload. It finds
// out by offering them to the node. Only a refusal gives false, and no other error.
func IsReadInPlace(ctx context.Context, c *command.Call, spec *task.Spec, names []string) bool {
	for _, name := range names {
		if _, elsewhere := spec.Origin(name); elsewhere {
			return false
		}
	}
	_, err := c.API.Write(ctx, apitype.OfferFiles.With(apitype.OfferBody{Dir: spec.Dir, Names: names}), client.Limit(noLimit))
	return !errors.Is(err, task.ErrNotAllowed) // Send reports other errors
}

// claimID identifies this process in its claims. A claim keeps the node from deleting uploaded files before their job is submitted.
var claimID = sync.OnceValue(rand.Text)

// ReleaseClaim releases the claim on the files of a job that is now in the ledger. It uploads again any file that the node has deleted
// meanwhile.
func ReleaseClaim(ctx context.Context, c *command.Call, spec *task.Spec) {
	if len(spec.StoredFiles()) == 0 {
		return
	}
	if _, err := upload(transport.WithClaim(ctx, transport.Claim{ID: claimID(), Done: true}), c, spec); err != nil && ctx.Err() == nil {
		c.Report.Note("lanjobs: %s is submitted, but the node has not confirmed that it still has its files: %v", spec.Name, err)
	}
}

// computeSums sets the checksum of each file. It hashes small files in parallel, and large files in sequence.
func computeSums(ctx context.Context, c *command.Call, spec *task.Spec, files []*task.File) error {
	errs := make([]error, len(files))
	var small sync.WaitGroup
	for first := range parallelTransfers {
		small.Go(func() {
			for i := first; i < len(files) && ctx.Err() == nil; i += parallelTransfers {
				if files[i].Size <= smallFileBytes {
					errs[i] = computeSum(ctx, spec, files[i])
				}
			}
		})
	}
	small.Wait()
	if err := cmp.Or(context.Cause(ctx), cmp.Or(errs...)); err != nil {
		return err
	}
	for _, f := range files { // one at a time, which is fastest on a spinning disk
		if f.Size >= largeFileBytes {
			c.Report.Progress("lanjobs: reading %s …", describeFiles([]task.File{*f}))
		}
		if f.Size > smallFileBytes {
			if err := computeSum(ctx, spec, f); err != nil {
				return err
			}
		}
	}
	return nil
}

// computeSum sets f.Sum. It fails if the file's size is no longer f.Size.
func computeSum(ctx context.Context, spec *task.Spec, f *task.File) error {
	file, err := os.Open(PathOf(spec, f.Name))
	if err != nil {
		return err
	}
	sum, size, err := filestore.Measure(ctx, file)
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	f.Sum = sum
	if size != f.Size {
		return changedWhileRead(*f)
	}
	return nil
}

func changedWhileRead(f task.File) error {
	return task.NewProblem(task.ErrInvalid, task.ShowFile(f.Name)+" changed while it was being read; nothing was submitted.", "Is another program still writing the file?")
}

// describeFiles formats the names and the total size of files for a message.
func describeFiles(files []task.File) string {
	shown := task.Map(files, func(f task.File) task.File { return task.File{Name: task.WithoutParamsDir(f.Name)} })
	return fmt.Sprintf("%s (%s)", task.ShowFiles(shown), task.Bytes(task.TotalSize(files)))
}

// upload uploads the job's files that the node does not have yet, and returns that node. It resumes interrupted uploads, and makes up to
// maxTries rounds. The files need their checksums.
func upload(ctx context.Context, c *command.Call, spec *task.Spec) (task.NodeID, error) {
	files := slices.DeleteFunc(spec.StoredFiles(), func(f task.File) bool { return PathOf(spec, f.Name) == "" })
	last := errors.New("the node still reports the uploaded files as missing")
	for try := range maxTries {
		missing, err := c.API.Write(ctx, apitype.FindMissingFiles.With(apitype.FilesBody{Files: files}), client.Limit(noLimit))
		if err != nil || len(missing.Arrived) == 0 {
			return missing.Node, err
		}
		if try == 0 && uploadSmallFiles(ctx, c, spec, files, missing.Arrived) {
			continue
		}
		uploads, groupCtx := errgroup.WithContext(ctx)
		uploads.SetLimit(parallelTransfers)
		for _, f := range files {
			if from, lacks := missing.Arrived[f.Sum]; lacks {
				delete(missing.Arrived, f.Sum)
				uploads.Go(func() error { return uploadFile(groupCtx, c, spec, f, from) })
				if f.Size-from >= largeFileBytes {
					c.Report.Progress("lanjobs: uploading %s …", describeFiles([]task.File{f}))
				}
			}
		}
		if err := uploads.Wait(); err != nil {
			last = err
			if !c.API.Retryable(err) && !errors.Is(err, task.ErrConflict) || !async.Sleep(ctx, c.Clock, time.Second) {
				return "", err
			}
		}
	}
	return "", fmt.Errorf("%s could not be uploaded: %w. Submit again to continue", describeFiles(files), last)
}

// uploadFile uploads a file or folder item, starting at the offset from.
func uploadFile(ctx context.Context, c *command.Call, spec *task.Spec, f task.File, from int64) error {
	if folderitem.IsArchive(f) {
		return uploadFolder(ctx, c, spec, f, from)
	}
	file, err := os.Open(PathOf(spec, f.Name))
	if err != nil {
		return err
	}
	defer file.Close()
	err = uploadFrom(ctx, c, f, from, io.NewSectionReader(file, from, f.Size-from))
	if err == nil {
		return nil
	}
	if info, failed := file.Stat(); errors.Is(err, task.ErrInvalid) || failed == nil && info.Size() != f.Size {
		return changedWhileRead(f)
	}
	return err
}

// uploadFrom uploads rest as the content of f, starting at the offset from.
func uploadFrom(ctx context.Context, c *command.Call, f task.File, from int64, rest io.Reader) error {
	query := url.Values{"size": {strconv.FormatInt(f.Size, 10)}, "from": {strconv.FormatInt(from, 10)}}
	resp, err := c.API.Open(ctx, apitype.UploadFile.At(f.Sum).Where(query).With(&apitype.Raw{Body: rest}).Request)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// AwaitCopy calls ReleaseClaim for each job, waits until its files are replicated to a second machine, and prints whether this machine may
// sleep. A failed copy is only a note. In a cluster of one machine, it neither waits nor prints that.
func AwaitCopy(ctx context.Context, c *command.Call, specs []*task.Spec) {
	specs = slices.DeleteFunc(slices.Clone(specs), func(s *task.Spec) bool { return s.Home.Offer == "" && len(s.StoredFiles()) == 0 })
	if len(specs) == 0 {
		return
	}
	for _, spec := range specs {
		ReleaseClaim(ctx, c, spec)
	}
	if v := c.API.Status(ctx); v != nil && len(v.Nodes) == 1 {
		return
	}
	maySleep := true
	for _, spec := range specs {
		if spec.Home.Offer != "" {
			maySleep = false
			printStayAwake(c, spec)
		}
		files := spec.StoredFiles()
		if len(files) == 0 {
			continue
		}
		c.Report.Progress("lanjobs: copying %s to a second machine …", describeFiles(files))
		copied, err := c.API.Write(ctx, apitype.CopyFiles.With(apitype.FilesBody{Files: files}), client.Limit(noLimit))
		if err != nil {
			copied.Problem = cmp.Or(context.Cause(ctx), err).Error()
		}
		if copied.Keeper == "" {
			maySleep = false
			c.Report.Note("lanjobs: the job's files are not on a second machine yet (%s). Keep this machine awake; lanjobs keeps trying.", cmp.Or(copied.Problem, "no other machine"))
		} else {
			c.Report.Detail("lanjobs: %s has a copy of the job's files.", copied.Keeper)
		}
	}
	if maySleep {
		c.Report.Note("lanjobs: this machine may now sleep or shut down.")
	}
}

// printStayAwake tells the user that this machine must stay awake, because the tasks read their inputs from it.
func printStayAwake(c *command.Call, spec *task.Spec) {
	takesUpload := c.Command.Name != "retry"
	switch {
	case !takesUpload:
		c.Report.Note("lanjobs: keep this machine awake: the tasks read their files from it.")
	case c.Report.Calm():
		c.Report.Note("lanjobs: keep this machine awake: tasks read files here. --upload avoids that.")
	default:
		c.Report.Note("lanjobs: each task of %s reads its file from this machine, so tasks cannot start while this machine sleeps. %s",
			spec.Name, report.Adding(report.UploadFirst, "--upload"))
	}
}
