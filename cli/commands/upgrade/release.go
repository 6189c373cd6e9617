package upgrade

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/files/transfer"
	"lanjobs/node/machine/upgrade"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/version"
)

// release collects the programs of one version in a temporary folder, from which they are uploaded.
type release struct {
	dir     string
	clock   task.Clock
	body    apitype.UpgradeBody
	sources []string // where each program comes from
	// check, if not nil, may refuse a program before it is added.
	check func(source, *program) error
}

// fileName returns the name of a program in the temporary folder. Windows runs only files that end with .exe.
func fileName(p task.Program) string { return string(p.Sum) + ".exe" }

// addAll adds sources, and says which archives had no checksum to compare.
func (r *release) addAll(ctx context.Context, c *command.Call, sources []source) error {
	for _, s := range sources {
		if err := r.add(ctx, s); err != nil {
			return err
		}
		if s.system != "" && s.sum == "" {
			c.Report.Note("lanjobs: note: no %s lists %s, so its checksum was not compared.", sumsName, s.path)
		}
	}
	return nil
}

// add reads a source, and checks that it fits the programs before it.
func (r *release) add(ctx context.Context, s source) error {
	p, err := s.read()
	if err != nil {
		return err
	}
	stored := task.Program{System: p.System(), Size: int64(len(p.content)), Sum: sumOf(p.content)}
	if slices.Contains(r.body.Programs, stored) {
		return nil
	}
	if r.check != nil {
		if err := r.check(s, p); err != nil {
			return err
		}
	}
	if p.Level == 0 {
		return refusef("Use the version that the cluster runs, or a newer one: "+paste.Command("lanjobs version"), "%s is older than lanjobs upgrade", s.path)
	}
	file := filepath.Join(r.dir, fileName(stored))
	if err := os.WriteFile(file, p.content, 0o700); err != nil {
		return err
	}
	if p.Version == "" {
		if p.Version, err = r.askVersion(ctx, s, p, file); err != nil {
			return err
		}
	}
	same := slices.IndexFunc(r.body.Programs, func(o task.Program) bool { return o.System == stored.System })
	switch {
	case !version.Valid(p.Version):
		return refusef("Build it with a version such as 1.2.3: "+paste.Command("make dist VERSION=1.2.3"), "%s has the version %q, which cannot be compared with others", s.path, p.Version)
	case len(r.sources) > 0 && (p.Version != r.body.Version || p.Level != r.body.Level):
		return refusef("Build all again: "+paste.Command("make dist"), "%s is %s (level %d), but %s is %s (level %d)", s.path, p.Version, p.Level, r.sources[0], r.body.Version, r.body.Level)
	case same >= 0:
		return refusef("Name only one of them.", "%s and %s are both for %s", r.sources[same], s.path, stored.System)
	}
	r.body.Version, r.body.Level = p.Version, p.Level
	r.body.Programs, r.sources = append(r.body.Programs, stored), append(r.sources, s.path)
	return nil
}

// askVersion runs a program whose version cannot be read: go build records none without -X, or with -trimpath.
func (r *release) askVersion(ctx context.Context, s source, p *program, file string) (string, error) {
	const hint = "Build it with make or make dist."
	if p.OS != runtime.GOOS || p.Arch != runtime.GOARCH {
		return "", refusef(hint, "%s does not record its version, and cannot be asked here, because it is for %s", s.path, p.System())
	}
	about, err := upgrade.Ask(ctx, r.clock, file)
	if err != nil {
		return "", refusef(hint, "%s does not record its version, and does not run (%v)", s.path, err)
	}
	return about.Version, nil
}

// files returns the programs as files of the temporary folder.
func (r *release) files() []task.File {
	return task.Map(r.body.Programs, func(p task.Program) task.File { return task.File{Name: fileName(p), Size: p.Size, Sum: p.Sum} })
}

// send uploads the programs to the member that the command talks to.
func (r *release) send(ctx context.Context, c *command.Call) error {
	files := r.files()
	c.Report.Note("Sending lanjobs %s for %s (%s) …", r.body.Version,
		strings.Join(task.Map(r.body.Programs, func(p task.Program) string { return p.System }), ", "), task.Bytes(task.TotalSize(files)))
	return transfer.Send(ctx, c, &task.Spec{Dir: r.dir, Files: files})
}
