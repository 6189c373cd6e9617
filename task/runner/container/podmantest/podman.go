//go:build linux

package podmantest

import (
	"archive/tar"
	"bytes"
	"debug/elf"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Image has the programs of busybox, an entrypoint that fails, the user 4321, the variable FROM_IMAGE and the volume /data.
const Image = "localhost/busybox"

// Podman is a podman with its own settings and storage.
type Podman struct {
	// Env makes a program use this podman. It also hides docker, so that no daemon of the machine is asked.
	Env []string

	tb  testing.TB
	dir string
}

const containersConf = `[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
netns = "none"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
lock_type = "file"
tmp_dir = "DIR/tmp"
[network]
network_config_dir = "DIR/net"
`

// New skips the test unless podman runs containers here, and exe can run in them. Before each call of podman, the shell script hook runs
// with the same arguments.
func New(tb testing.TB, exe, hook string) *Podman {
	tb.Helper()
	podman, err := exec.LookPath("podman")
	busybox, err2 := exec.LookPath("busybox")
	if _, err3 := exec.LookPath("runc"); err != nil || err2 != nil || err3 != nil || os.Geteuid() != 0 || !static(busybox) || !static(exe) {
		tb.Skip("needs root, CGO_ENABLED=0, and the programs podman, runc and busybox-static")
	}
	dir, err := os.MkdirTemp("/tmp", "pod") // podman refuses long paths
	if err != nil {
		tb.Fatal(err)
	}
	p := &Podman{tb: tb, dir: dir, Env: []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "CONTAINERS_CONF=" + dir + "/containers.conf",
		"CONTAINERS_STORAGE_CONF=" + dir + "/storage.conf", "CONTAINERS_REGISTRIES_CONF=" + dir + "/registries.conf"}}
	for name, text := range map[string]string{
		"containers.conf": strings.ReplaceAll(containersConf, "DIR", dir),
		"storage.conf":    fmt.Sprintf("[storage]\ndriver = \"vfs\"\ngraphroot = \"%s/graph\"\nrunroot = \"%[1]s/run\"\n", dir),
		"registries.conf": "[[registry]]\nlocation = \"docker.io\"\nblocked = true\n",
		"docker":          "#!/bin/sh\necho no daemon >&2; exit 1\n",
		"podman":          "#!/bin/sh\n" + hook + "\nexec " + podman + " \"$@\"\n",
		"image.tar":       rootFiles(tb, busybox),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			tb.Fatal(err)
		}
	}
	if err := os.Symlink(podman, dir+"/real"); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		_, _ = p.try("rm", "--all", "--force", "--time=0") // a container may be removing itself
		_ = os.RemoveAll(dir)
	})
	_, err = p.try("import", "--quiet", "--change", `ENTRYPOINT ["/bin/false"]`, "--change", "USER 4321", "--change", "ENV FROM_IMAGE=yes",
		"--change", "VOLUME /data", dir+"/image.tar", Image)
	if err == nil {
		_, err = p.try("run", "--rm", "--entrypoint=/bin/true", Image)
	}
	if err != nil {
		tb.Skipf("podman runs no container here: %v", err)
	}
	return p
}

func static(program string) bool {
	f, err := elf.Open(program)
	if err != nil {
		return false
	}
	defer f.Close()
	return !slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP })
}

// rootFiles returns the files of Image as a tar archive.
func rootFiles(tb testing.TB, busybox string) string {
	program, err := os.ReadFile(busybox)
	if err != nil {
		tb.Fatal(err)
	}
	var archive bytes.Buffer // writing to it cannot fail
	w := tar.NewWriter(&archive)
	_ = w.WriteHeader(&tar.Header{Name: "tmp/", Typeflag: tar.TypeDir, Mode: 0o1777})
	_ = w.WriteHeader(&tar.Header{Name: "bin/busybox", Mode: 0o755, Size: int64(len(program))})
	_, _ = w.Write(program)
	for _, name := range []string{"data/seed", "root/.cache/model"} {
		_ = w.WriteHeader(&tar.Header{Name: name, Mode: 0o644})
	}
	for name := range strings.FieldsSeq("sh cat chmod chown echo env false id ls mkdir mkfifo mv pwd setsid sleep touch true") {
		_ = w.WriteHeader(&tar.Header{Name: "bin/" + name, Typeflag: tar.TypeSymlink, Linkname: "busybox"})
	}
	_ = w.Close()
	return archive.String()
}

func (p *Podman) try(args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(p.dir+"/real", args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), p.Env...), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("podman %s: %w: %s", strings.Join(args, " "), err, &stderr)
	}
	return string(out), err
}

// Must calls podman without the hook, and returns its output.
func (p *Podman) Must(args ...string) string {
	p.tb.Helper()
	out, err := p.try(args...)
	if err != nil {
		p.tb.Error(err)
	}
	return out
}

// Containers returns the names of all containers. ok is false if podman has stumbled over one that is just being removed.
func (p *Podman) Containers() (names []string, ok bool) {
	out, err := p.try("ps", "--all", "--format", "{{.Names}}")
	return strings.Fields(out), err == nil
}
