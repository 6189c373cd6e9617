package reach

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"lanjobs/cli/exit"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// route sends the requests of one command to the node here. If none runs here, or it belongs to somebody else, it sends them to the cluster
// that this user has logged in to. The first request decides: if a node that has answered stops, a login does not replace it.
type route struct {
	reach  *Reach
	here   http.RoundTripper
	chosen atomic.Pointer[Login] // nil before the first answer
}

// Login is the login that a command uses. Without Access, the command uses the local node.
type Login struct {
	Access *identity.Access
	Folder string
	conn   http.RoundTripper
}

// Route is created once, so that all requests of a command go to the same place.
func (r *Reach) Route() *route {
	if r.route == nil {
		r.route = &route{reach: r, here: r.Machine.Socket(transport.SocketPath(r.askedDir()))}
	}
	return r.route
}

// Forget makes the next request choose again between the local node and a login.
func (r *Reach) Forget() { r.route = nil }

func (w *route) RoundTrip(req *http.Request) (*http.Response, error) {
	if chosen := w.chosen.Load(); chosen != nil {
		return chosen.conn.RoundTrip(req)
	}
	resp, err := w.here.RoundTrip(req)
	if err == nil {
		w.chosen.Store(&Login{conn: w.here})
		return resp, nil
	}
	if theirs := errors.Is(err, transport.ErrSocketPermission); !theirs && (w.reach.Folder != "" || !errors.Is(err, transport.ErrNoNode)) {
		return nil, err
	}
	login, failed := w.TakeLogin(w.reach.Cluster)
	if failed != nil {
		return nil, failed
	}
	if login == nil {
		return nil, err
	}
	again := req.Clone(req.Context())
	if req.GetBody != nil {
		if again.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}
	return login.conn.RoundTrip(again)
}

func (w *route) login() *Login {
	if chosen := w.chosen.Load(); chosen != nil && chosen.Access != nil {
		return chosen
	}
	return nil
}

func (w *route) target() string {
	if l := w.login(); l != nil {
		return strconv.Quote(l.Access.ClusterName)
	}
	return "the node here"
}

// TakeLogin sends all further requests to the cluster of a login. name "" means the only login. It returns nil if there is no such login.
func (w *route) TakeLogin(name string) (*Login, error) {
	book, err := w.reach.Logins(false)
	if book == nil || err != nil {
		return nil, err
	}
	defer book.Close()
	names := book.Names()
	switch {
	case name == "" && len(names) == 1:
		name = names[0]
	case name == "" && len(names) > 1:
		return nil, &exit.Error{Code: exit.BadUsage, Detail: "you are logged in to " + screen.AndList(names) + ": choose one.",
			Hint: fmt.Sprintf("--cluster %s, or for this shell: export LANJOBS_CLUSTER=%s", names[0], names[0])}
	case !slices.Contains(names, name):
		return nil, nil
	}
	l := &Login{Folder: book.Folder(name)}
	if l.Access, err = identity.LoadAccess(l.Folder); err != nil {
		return nil, &exit.Error{Code: exit.NotAllowed, Detail: err.Error() + ".", Hint: "Log in again: lanjobs login MACHINE", Cause: err}
	}
	if l.conn, err = w.reach.Machine.Access(l.Access); err != nil {
		return nil, err
	}
	w.chosen.Store(l)
	return l, nil
}

// A login keeps a list of the cluster's members. A command that has worked renews it if it is older than membersFresh.
const (
	membersFresh    = time.Hour
	membersPatience = 2 * time.Second
)

// RememberMembers renews the list of members, if a login was used and the list is old.
func (r *Reach) RememberMembers(ctx context.Context) {
	if r.route == nil || r.route.login() == nil || ctx.Err() != nil {
		return
	}
	info, err := os.Stat(filepath.Join(r.route.login().Folder, identity.MembersFile))
	if err == nil && r.Clock.Wall().Sub(info.ModTime()).Abs() < membersFresh {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, membersPatience)
	defer cancel()
	if v := r.Client().Status(ctx); v != nil {
		r.noteMembers(v)
	}
}

// noteMembers saves the addresses of the cluster's members beside the login that was used. Errors are ignored: the list only helps the next
// command.
func (r *Reach) noteMembers(v *task.ClusterView) {
	if r.route == nil || r.route.login() == nil || v.StaleSeconds > 0 {
		return
	}
	var now []identity.Member
	for _, n := range v.Nodes {
		if len(n.Addresses) > 0 && n.State != "left" {
			now = append(now, identity.Member{ID: n.ID, Name: n.Name, Addrs: n.Addresses})
		}
	}
	if l := r.route.login(); len(now) > 0 {
		l.Access.Members = now
		_ = l.Access.SaveMembers(l.Folder)
	}
}
