package typed

import (
	"fmt"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/guess"
	"lanjobs/task"
	"lanjobs/task/policy/roster"
)

// This file has what is different for a line that stands in for its program (--attach). A tool has written such a line, so lanjobs
// changes no word of it, and does not guess what it means.

// standIn makes the program get its arguments as they were typed, and start only once.
func (f *file) standIn(req *request.Request) {
	words, env := task.LiteralCommand(req.Command)
	f.Command = words
	if len(env) > 0 {
		f.Env = map[string]string{}
	}
	for _, variable := range env {
		f.Env[variable.Name] = variable.Value
	}
	if req.StartsOnce() {
		f.OnStop = task.OnStopFail
	}
}

// warnOfOwnFolders names the machines on which the program would succeed, although the caller would not find its files. With --workdir, the
// line has asked for the folder of whichever machine runs it.
func warnOfOwnFolders(c *command.Call, req *request.Request, s *surroundings) {
	others := s.named(ownFolder)
	if len(others) == 0 || req.Place.Here || !req.InCurrentFolder() {
		return
	}
	what := fmt.Sprintf("the command may run on %s, in another folder with the same path.", roster.AndList(others))
	c.Report.Warn("lanjobs: %s", guess.Finding{What: what, Step: folderStep(req, s)})
}
