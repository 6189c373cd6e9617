package typed

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/task/text/names"
)

// resolveForeignWorkdir interprets a --workdir that is absolute only on another OS, such as /tmp typed on Windows. It stays a relative path
// if that folder exists here and an eligible machine has this OS. Otherwise it names a folder on the machines with the other OS, if there
// are any. It asks the cluster, and returns a copy of req with the choice in Place.IsOfOtherSystem.
func resolveForeignWorkdir(ctx context.Context, c *command.Call, req *request.Request) (*request.Request, error) {
	dir := req.Place.Workdir
	if dir == nil || filepath.IsAbs(*dir) || !names.IsAbsolute(*dir) {
		return req, nil
	}
	env := &environment{}
	if err := env.findCluster(ctx, c, req); err != nil {
		return nil, err
	}
	isForWindows := !strings.HasPrefix(*dir, "/")
	hasOtherSystem := func(m machine) bool { return m.isWindows == isForWindows }
	hasThisSystem := func(m machine) bool { return !hasOtherSystem(m) }
	_, missing := os.Stat(req.Folder())
	worksAsRelative := missing == nil && slices.ContainsFunc(env.machines, hasThisSystem)
	resolved := *req
	resolved.Place.IsOfOtherSystem = slices.ContainsFunc(env.machines, hasOtherSystem) && !worksAsRelative
	return &resolved, nil
}
