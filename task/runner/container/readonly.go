package container

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/names"
)

// This file makes a container read-only outside its mounts. A task that moves or converts a file to a folder that is not mounted then
// fails. Otherwise the file would be deleted with the container.

const (
	systemTemp = "/tmp"
	// scratchDir is where a read-only container always finds its scratch folder.
	scratchDir = commandsDir + "/tmp"
)

// podmanTemps are the folders on which podman mounts a writable tmpfs in a read-only container. --read-only-tmpfs=false is no remedy:
// in newer versions it also makes /dev/shm read-only, which breaks Python's multiprocessing.
var podmanTemps = []string{"/run", systemTemp, "/var/tmp"}

// Protect makes the container read-only if it can write to a folder of the user, unless image_args have --read-only=false. userFolders
// are the writable ones among s.Mounts. Protect creates the folder scratch on the machine, for the task's temporary files.
func (s *Spec) Protect(userFolders []string, scratch string) error {
	userFolders = s.WithGivenFolders(userFolders)
	if len(userFolders) == 0 || asksForWritable(s.Args) {
		return nil
	}
	s.scratch = scratch
	s.Command.ReadOnly = true
	s.Command.Private = append(s.Command.Private, scratchDir)
	if err := os.MkdirAll(scratch, 0o700); err != nil {
		return err
	}
	isInTemp := func(dir string) bool { return names.IsWithin(dir, systemTemp) }
	if slices.ContainsFunc(userFolders, isInTemp) { // its neighbours, such as ../out, must not be writable
		s.Command.TempDir = scratchDir
		return nil
	}
	s.Command.TempDir = systemTemp
	for _, target := range s.targets() {
		// Docker would create these parents as root, and the node could not remove them.
		if below, isBelow := strings.CutPrefix(target, systemTemp+"/"); isBelow {
			if err := os.MkdirAll(filepath.Join(scratch, path.Dir(below)), 0o700); err != nil {
				return err
			}
		}
	}
	return os.Chmod(scratch, os.ModeSticky|0o777) // programs such as apt change to a user of their own
}

// WithGivenFolders returns folders, followed by the writable folders of the user that image_args mount.
func (s *Spec) WithGivenFolders(folders []string) []string {
	all := slices.Clone(folders)
	for _, m := range givenMounts(s.Args) {
		if m.isUserFolder {
			all = append(all, m.target)
		}
	}
	return all
}

func asksForWritable(args []string) bool {
	value, _ := task.ImageFlag(args, "--read-only")
	isReadOnly, err := strconv.ParseBool(value)
	return err == nil && !isReadOnly
}

// targets returns the paths in the container at which the job or its image_args mount something.
func (s *Spec) targets() []string {
	own := task.Map(s.Mounts, func(m Mount) string { return m.Path })
	return append(own, task.Map(givenMounts(s.Args), func(m givenMount) string { return m.target })...)
}

// readOnlyArgs returns the arguments for a Spec that Protect has made read-only. --read-only alone leaves an image's volumes writable.
func (r *Runtime) readOnlyArgs(s *Spec, id identity) []string {
	if !s.Command.ReadOnly {
		return nil
	}
	args := append([]string{"--read-only"}, r.mountArgs(s.scratch, scratchDir, false)...)
	targets := s.targets()
	if s.Command.TempDir == systemTemp && !slices.Contains(targets, systemTemp) {
		args = append(args, r.mountArgs(s.scratch, systemTemp, false)...)
		targets = append(targets, systemTemp)
	}
	stillWritable := s.Image.volumes
	if r.podman {
		args = append(args, "--image-volume=ignore")
		stillWritable = podmanTemps
	}
	for i, dir := range stillWritable {
		holdsMount := slices.ContainsFunc(targets, func(target string) bool { return names.IsBelow(target, dir) })
		switch {
		case slices.Contains(targets, dir):
		case r.podman, holdsMount: // of all read-only mounts, only a tmpfs lets the runtime create mount points in it
			args = append(args, "--tmpfs="+dir+":ro")
		default: // docker fills a volume with the image's files, and only one with a name can be read-only
			name := fmt.Sprintf("%s-%d", id.name, i)
			args = append(args, mountFlag("type=volume", "source="+name, "target="+dir, "readonly", "volume-label="+id.label))
		}
	}
	return args
}
