package upgrade

import (
	"bytes"
	"context"
	"os"
	"slices"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/paste"
)

// installMark is text in every program that knows lanjobs join --install.
const installMark = "\x00this lanjobs installs itself\x00"

// Supply checks and uploads the programs in some folders and files, for machines that are yet to join. It leaves out the program for the
// system of the member that the command talks to, because that member serves its own.
func Supply(ctx context.Context, c *command.Call, operands []string, cluster *apitype.ClusterView) ([]task.Program, error) {
	sources, err := findSources(task.Map(operands, c.Input.Path), nil)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "lanjobs-install-")
	if err != nil {
		return nil, err
	}
	defer fileop.RemoveAll(dir)
	r := &release{dir: dir, clock: c.Clock, check: func(s source, p *program) error {
		if !bytes.Contains(p.content, []byte(installMark)) {
			return refusef("Build the version that the cluster runs: "+paste.Command("make dist"), "%s is older than %s",
				s.path, paste.Command("lanjobs token create --install"))
		}
		if p.Level < cluster.Level {
			return refusef("Build the version that the cluster runs: "+paste.Command("make dist"), "%s has level %d, and could not join this cluster of level %d", s.path, p.Level, cluster.Level)
		}
		return nil
	}}
	if err := r.addAll(ctx, c, sources); err != nil {
		return nil, err
	}
	self := client.Self(cluster)
	system := self.OS + "/" + self.Arch
	if r.body.Version != self.Version {
		c.Report.Warn("lanjobs: note: these programs have version %s. A machine with %s gets %s, which %s runs.", r.body.Version, system, self.Version, self.Name)
	}
	r.body.Programs = slices.DeleteFunc(r.body.Programs, func(p task.Program) bool { return p.System == system })
	if len(r.body.Programs) == 0 {
		return nil, nil
	}
	return r.body.Programs, r.send(ctx, c)
}
