package web

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"lanjobs/node/web/thumbnail"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// The longest sides of the two sizes of pictures, in pixels.
const smallPicture, largePicture = 360, 1600

// pictureWait limits how long one picture may keep the others waiting.
const pictureWait = 15 * time.Second

// An archive requests the small files of a group of results together.
const (
	zipGroup  = 128
	smallFile = 64 << 10 // bytes
)

// beginDownload sets the headers by which a browser saves a response and never shows or runs it.
func (v *visit) beginDownload(name, contentType string) {
	h := v.w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": strings.Map(visible, name)}))
	h.Set("Content-Security-Policy", "default-src 'none'; sandbox")
	_ = http.NewResponseController(v.w).SetWriteDeadline(time.Time{}) // the server's limit is meant for pages; not every writer has one
}

// fileRef names a result for the API. Its parts may come from a URL.
type fileRef struct {
	job, stage, shard, name string
	aside                   apitype.Aside
}

// savedName returns the name under which a browser saves the file. That of an earlier version, or of a failed task's file, differs from
// the name of the result. It cannot have a folder, because browsers drop that.
func (f fileRef) savedName() string {
	if f.aside == apitype.PreviousResults || f.aside == apitype.FailedFiles {
		return string(f.aside) + "-" + path.Base(f.name)
	}
	return path.Base(f.name)
}

// askedFile returns the file that a page's URL names.
func (v *visit) askedFile() fileRef {
	return fileRef{v.r.PathValue("job"), v.r.PathValue("stage"), v.r.PathValue("shard"), v.query.Get("name"), apitype.AsideIn(v.query)}
}

// wholeRange asks for all of a file. Unlike a request without a range, it does not count as a download of the result.
const wholeRange = "bytes=0-"

// open requests a result from the API, which checks the user's role. byteRange is the value of a Range header, or "".
func (f fileRef) open(ctx context.Context, api *transport.APIClient, byteRange string) (*http.Response, error) {
	parts := slices.Concat([]string{f.job, f.stage, f.shard}, strings.Split(f.name, "/"))
	if slices.ContainsFunc(parts, func(p string) bool { return p == "" || p == "." || p == ".." }) { // they would lead to another route
		return nil, task.NewProblem(task.ErrNotFound, "There is no result "+task.ShowFile(f.name)+".", "")
	}
	download := apitype.DownloadResult.At(f.job, f.stage, f.shard, f.name)
	if f.aside != "" {
		download = download.Set(string(f.aside), "1")
	}
	download.Range = byteRange
	return api.Open(ctx, download.Request)
}

// downloadFile sends one result. It takes ranges, so a browser can continue an interrupted download, and seek in a video.
func downloadFile(v *visit) {
	ctx, file := v.r.Context(), v.askedFile()
	resp, err := file.open(ctx, v.api, v.r.Header.Get("Range"))
	if had := v.r.Header.Get("If-Range"); err == nil && had != "" && had != resp.Header.Get("ETag") { // a retry has replaced the file
		resp.Body.Close()
		resp, err = file.open(ctx, v.api, "")
	}
	v.err = err
	if err != nil {
		return
	}
	defer resp.Body.Close()
	v.beginDownload(file.savedName(), cmp.Or(filmType(file.name), "application/octet-stream"))
	for _, name := range []string{"Content-Length", "Content-Range", "Accept-Ranges", "ETag"} {
		if value := resp.Header.Get(name); value != "" {
			v.w.Header().Set(name, value)
		}
	}
	v.w.WriteHeader(resp.StatusCode)
	if _, err := io.Copy(v.w, resp.Body); err != nil {
		v.abortDownload(err)
	}
}

// downloadZip sends the selected results as one archive. It stores no file, and holds only a group of small ones in memory.
func downloadZip(v *visit) {
	job, query := v.askedJob(), v.resultsQuery()
	query.Set("copies", "1")
	list := v.get(apitype.ListResults.At(job.ID).Where(query)).Items
	all := sortResults(list, job.ID, query)
	v.err = cmp.Or(v.err, unreachable(&job, all))
	if v.err != nil {
		return
	}
	folder := job.Name + "-" + string(job.ID)
	set := apitype.AsideIn(query)
	v.beginDownload(strings.TrimSuffix(folder+"-"+string(set), "-")+".zip", "application/zip")
	archive, taken := zip.NewWriter(v.w), map[string]bool{}
	for group := range slices.Chunk(all, zipGroup) {
		small := v.readSmall(group)
		for _, r := range group {
			name := zipName(r, taken)
			if err := addToZip(v, archive, folder+"/"+name, r, small); err != nil {
				v.abortDownload(fmt.Errorf("%s: %w", r.Name, err))
			}
		}
	}
	for i := range list {
		list[i].EmptyFolders = task.Map(list[i].EmptyFolders, func(name string) string { return folderOf(set, &list[i]) + name })
	}
	for _, name := range apitype.EmptyFoldersOf(list) {
		header := &zip.FileHeader{Name: folder + "/" + withoutBackslashes(name) + "/", Modified: v.Now}
		header.SetMode(fs.ModeDir | 0o755)
		if _, err := archive.CreateHeader(header); err != nil {
			v.abortDownload(err)
		}
	}
	if err := archive.Close(); err != nil {
		v.abortDownload(err)
	}
	if v.r.Method == http.MethodGet && set == "" {
		v.noteDownloads(job.ID, list)
	}
}

// noteDownloads tells the cluster that results were sent. If it refuses, as it does for a viewer, the job only stays longer.
func (v *visit) noteDownloads(job task.JobID, results []apitype.ResultView) {
	for batch := range slices.Chunk(results, task.MaxDelivered) {
		if _, err := v.api.Call(v.r.Context(), apitype.MarkDownloaded.At(job).With(apitype.Downloaded(batch))); err != nil {
			return
		}
	}
}

// unreachable returns an error unless every file can be read now. Once a download has begun, a browser shows no reason for its failure.
func unreachable(job *apitype.JobView, all []*result) error {
	missing, _ := partition(all, func(r *result) bool { return len(r.Copies) == 0 })
	switch {
	case len(all) == 0:
		return task.NewProblem(task.ErrNotFound, job.Name+" has no results yet.", "")
	case len(missing) > 0:
		get := getCommand(job.ID, all[0].Aside)
		return task.NewProblem(task.ErrNotFound, "No reachable machine has "+task.ShowFiles(task.Map(missing, func(r *result) task.File { return r.File }))+".",
			"Wake "+missing[0].NodeName+" if it sleeps, or fetch the other files: "+get)
	}
	return nil
}

// getCommand returns the command that fetches a set of a job's files.
func getCommand(job task.JobID, set apitype.Aside) string {
	switch set {
	case apitype.PreviousResults:
		return paste.Command("lanjobs get %s --previous", job)
	case apitype.FailedFiles:
		return paste.Command("lanjobs get %s --failed", job)
	}
	return paste.Command("lanjobs get %s", job)
}

// folderOf returns the folder into which lanjobs get copies a file of a set, with a slash at its end. It returns "" for a present result.
func folderOf(set apitype.Aside, r *apitype.ResultView) string {
	if set == "" {
		return ""
	}
	if set == apitype.WrittenFiles && r.ShardFailed {
		set = apitype.FailedFiles
	}
	return fmt.Sprintf("%s/%s/%d/", set, r.Stage, r.Shard)
}

// zipName returns a file's name in an archive, and marks it as taken. A name that is taken goes into a folder for its shard.
func zipName(r *result, taken map[string]bool) string {
	name := folderOf(r.Aside, &r.ResultView) + withoutBackslashes(r.Name)
	for taken[name] {
		name = fmt.Sprintf("%s-%d/%s", r.Stage, r.Shard, name)
	}
	taken[name] = true
	return name
}

// withoutBackslashes keeps a name inside the archive's folder. Windows would read a backslash as the end of a folder's name.
func withoutBackslashes(name string) string { return strings.ReplaceAll(name, `\`, "_") }

// readSmall returns the contents of the small files among some results, from one request. A file that it leaves out needs a request of its
// own, which explains a failure. It leaves out all for a viewer.
func (v *visit) readSmall(results []*result) map[task.Sum][]byte {
	var body apitype.FilesBody
	for _, r := range results {
		if r.Size > 0 && r.Size <= smallFile { // no machine needs to have an empty file
			body.Files = append(body.Files, task.File{Sum: r.Sum, Size: r.Size})
		}
	}
	if len(body.Files) < 2 {
		return nil
	}
	resp, err := v.api.Open(v.r.Context(), apitype.DownloadFiles.With(body).Request)
	if err != nil {
		return nil
	}
	defer resp.Body.Close()
	defer io.CopyN(io.Discard, resp.Body, 1) // the connection can be used again only after the end was read
	contents := map[task.Sum][]byte{}
	for _, f := range body.Files {
		content := make([]byte, f.Size)
		if _, err := io.ReadFull(resp.Body, content); err != nil || task.Sum(fmt.Sprintf("%x", sha256.Sum256(content))) != f.Sum {
			break
		}
		contents[f.Sum] = content
	}
	return contents
}

// addToZip adds a result to an archive. It requests the content unless small has it.
func addToZip(v *visit, archive *zip.Writer, name string, r *result, small map[task.Sum][]byte) error {
	var content io.Reader = bytes.NewReader(small[r.Sum])
	if small[r.Sum] == nil {
		resp, err := fileRef{string(r.Job), r.Stage, fmt.Sprint(r.Shard), r.Name, r.Aside}.open(v.r.Context(), v.api, wholeRange)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		content = resp.Body
	}
	header := &zip.FileHeader{Name: name, Method: zip.Store, Modified: cmp.Or(r.Date(), v.Now)} // pictures and videos are compressed already
	header.SetMode(fs.FileMode(r.Perm() | 0o200))
	entry, err := archive.CreateHeader(header)
	if err != nil {
		return err
	}
	n, err := io.Copy(entry, content)
	if err == nil && n != r.Size {
		err = io.ErrUnexpectedEOF
	}
	return err
}

// sendPicture sends a thumbnail of a result. If there is none, it sends the browser to a picture that says so.
func sendPicture(v *visit) {
	side := smallPicture
	if v.query.Has("large") {
		side = largePicture
	}
	picture, sum, err := v.makePicture(side)
	if errors.Is(err, task.ErrNotAllowed) {
		v.err = err
		return
	} else if err != nil {
		v.log.Debug("a result has no thumbnail", "file", v.query.Get("name"), "error", err)
		http.Redirect(v.w, v.r, v.static["nopicture.svg"], http.StatusFound)
		return
	}
	if version := v.query.Get("v"); version != "" && strings.HasPrefix(sum, version) {
		v.w.Header().Set("Cache-Control", "private, max-age=86400, immutable")
	}
	v.w.Header().Set("Content-Type", "image/jpeg")
	_, _ = v.w.Write(picture)
}

// makePicture returns a picture of the file that a URL names, and the file's sum. It decodes one file at a time.
func (v *visit) makePicture(side int) (picture []byte, sum string, err error) {
	if err := v.decoding.Acquire(v.r.Context(), 1); err != nil {
		return nil, "", err
	}
	defer v.decoding.Release(1)
	ctx, cancel := transport.WithTimeout(v.r.Context(), v.clock, pictureWait)
	defer cancel()
	resp, err := v.askedFile().open(ctx, v.api, wholeRange)
	if err != nil {
		return nil, "", err
	}
	defer resp.Body.Close()
	picture, err = thumbnail.Make(ctx, resp.Body, side)
	return picture, strings.Trim(resp.Header.Get("ETag"), `"`), err
}
