package container

import (
	"os"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestReadOnlyArgs(t *testing.T) {
	const (
		readOnly = "--read-only --mount=type=bind,source=S,target=/.lanjobs/tmp"
		temp     = " --mount=type=bind,source=S,target=/tmp"
		volume   = " --mount=type=volume,source=name-0,target=/data,readonly,volume-label=label"
		podman   = "--read-only --volume=S:/.lanjobs/tmp"
	)
	for name, c := range map[string]struct {
		isPodman      bool
		folders, args string
		want          string
	}{
		"private folder":        {},
		"read-only mount":       {args: "-v /a:/b:ro"},
		"opted out":             {folders: "/w", args: "--read-only=false"},
		"workdir":               {folders: "/w", want: readOnly + temp + volume},
		"asked for":             {folders: "/w", args: "--read-only", want: readOnly + temp + volume},
		"mount of image_args":   {args: "-v /a:/b", want: readOnly + temp + volume},
		"own /tmp":              {folders: "/w", args: "--tmpfs /tmp", want: readOnly + volume},
		"below /tmp":            {folders: "/tmp/w", want: readOnly + volume},
		"at the volume":         {folders: "/data", want: readOnly + temp},
		"below the volume":      {folders: "/data/in", want: readOnly + temp + " --tmpfs=/data:ro"},
		"podman":                {isPodman: true, folders: "/w", want: podman + " --volume=S:/tmp --image-volume=ignore --tmpfs=/run:ro --tmpfs=/var/tmp:ro"},
		"podman, in temp files": {isPodman: true, folders: "/tmp/w /var/tmp", want: podman + " --image-volume=ignore --tmpfs=/run:ro --tmpfs=/tmp:ro"},
	} {
		folders := strings.Fields(c.folders)
		s := &Spec{Args: strings.Fields(c.args), Image: Image{volumes: []string{"/data"}}}
		s.Mounts = task.Map(folders, func(dir string) Mount { return Mount{Path: dir} })
		if err := s.Protect(folders, t.TempDir()); err != nil {
			t.Fatal(err)
		}
		s.scratch = "S"
		r := &Runtime{podman: c.isPodman}
		if got := r.readOnlyArgs(s, identity{"name", "label"}); !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: got %q, want %s", name, got, c.want)
		}
	}
}

func TestNodeOwnsTheParentsOfMountsInScratch(t *testing.T) {
	scratch := t.TempDir()
	s := &Spec{Mounts: []Mount{{Path: "/w"}, {Path: "/tmp/node/attempt/x"}}}
	if err := s.Protect([]string{"/w"}, scratch); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(scratch + "/node/attempt"); err != nil {
		t.Errorf("got %v, want the parent of the mount point", err)
	}
}
