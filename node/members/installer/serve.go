package installer

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// stallTimeout is how long a request may make no progress.
const stallTimeout = time.Minute

var (
	errNoToken   = task.NewProblem(task.ErrNotAllowed, "the token of this one-line installer is used, expired or revoked.", newLineHint)
	errNoProgram = task.NewProblem(task.ErrNotFound, "this machine does not have that program, or was upgraded since it made the one-line installer.", newLineHint)
)

var newLineHint = "On a member: " + paste.Command("lanjobs token create --install")

// ServeHTTP answers GET /install/NAME with a script, and GET /install/NAME/OS/ARCH with a program. The caller has no certificate.
func (in *Installer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := transport.WithStallTimeout(r.Context(), in.Clock, stallTimeout)
	defer cancel()
	defer transport.StopWriting(ctx, w)()
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	name, system, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, transport.PathInstall), "/")
	content, size, err := in.open(ctx, task.Sum(name), system)
	if err != nil {
		transport.WriteProblem(w, r, err)
		return
	}
	defer content.Close()
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.FormatInt(size, 10))
	for err == nil { // after a failure, the caller sees that bytes are missing
		_, err = io.CopyN(w, content, 32<<10)
		transport.Progress(ctx)
	}
}

// open returns the script with a name, or with a system the program that this script fetches.
func (in *Installer) open(ctx context.Context, name task.Sum, system string) (content io.ReadCloser, size int64, err error) {
	s, found := in.offers.find(name)
	if !found {
		return nil, 0, errNoToken
	}
	valid, ended, err := in.check(ctx)
	if err != nil {
		return nil, 0, err
	}
	if !valid[s.offer.Token] {
		_ = in.offers.change(ended) // if that fails, the next request asks the leader again
		return nil, 0, errNoToken
	}
	if system == "" {
		return io.NopCloser(strings.NewReader(s.text)), int64(len(s.text)), nil
	}
	i := slices.IndexFunc(s.offer.Programs, func(p task.Program) bool { return p.System == system })
	if i < 0 {
		return nil, 0, errNoProgram
	}
	p := s.offer.Programs[i]
	if system == in.System {
		if exe, own, err := in.openOwn(ctx); err == nil && own == p {
			return exe, p.Size, nil
		} else if err == nil {
			_ = exe.Close()
		}
	}
	if content, err = in.Files.Read(ctx, p.File()); err != nil {
		return nil, 0, errNoProgram
	}
	return content, p.Size, nil
}
