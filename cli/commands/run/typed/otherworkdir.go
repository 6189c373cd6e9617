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

// settleWorkdir decides what a --workdir means that is absolute only on another system, such as /tmp on Windows. Here it is a relative
// path, and it stays one if the line may work that way. Otherwise it names a folder of the machines with the other system.
func settleWorkdir(ctx context.Context, c *command.Call, req *request.Request) (*request.Request, error) {
	dir := req.Place.Workdir
	if dir == nil || filepath.IsAbs(*dir) || !names.IsAbsolute(*dir) {
		return req, nil
	}
	s := &surroundings{}
	if err := s.findCluster(ctx, c, req); err != nil {
		return nil, err
	}
	isForWindows := !strings.HasPrefix(*dir, "/")
	hasOtherSystem := func(m machine) bool { return m.isWindows == isForWindows }
	hasThisSystem := func(m machine) bool { return !hasOtherSystem(m) }
	_, missing := os.Stat(req.Folder())
	worksAsRelative := missing == nil && slices.ContainsFunc(s.machines, hasThisSystem)
	settled := *req
	settled.Place.IsOfOtherSystem = slices.ContainsFunc(s.machines, hasOtherSystem) && !worksAsRelative
	return &settled, nil
}
