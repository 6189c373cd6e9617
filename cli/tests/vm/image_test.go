//go:build e2e && linux

package vm

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

// debian is a release that make vm boots.
type debian struct {
	name    string
	suite   string
	systemd int // the version of systemd
}

var debians = []debian{{"debian12", "bookworm", 252}, {"debian13", "trixie", 257}}

// needVMTools fails the test, and names the Debian packages to install, if this machine cannot build and boot the images.
func needVMTools(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("make vm needs root, for network namespaces and for building the images")
	}
	var missing []string
	for _, need := range []struct{ program, debianPackage string }{
		{"qemu-system-x86_64", "qemu-system-x86"}, {"mmdebstrap", "mmdebstrap"}, {"debugfs", "e2fsprogs"},
		{"ip", "iproute2"}, {"nft", "nftables"}, {"ffmpeg", "ffmpeg"},
	} {
		if _, err := exec.LookPath(need.program); err != nil {
			missing = append(missing, need.debianPackage)
		}
	}
	if len(missing) > 0 {
		t.Fatalf("make vm needs more programs. Type: apt-get install %s", strings.Join(missing, " "))
	}
}

// image returns the folder with the kernel, initrd and disk of a release. It builds them once for each version of the script, and keeps
// them in the user's cache folder.
func (d debian) image(t *testing.T) string {
	t.Helper()
	const script = "testdata/image.sh"
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("the image of %s: %v", d.name, err)
		}
	}
	text, err := os.ReadFile(script)
	check(err)
	cache, err := os.UserCacheDir()
	check(err)
	cache = filepath.Join(cache, "lanjobs-vm")
	check(os.MkdirAll(cache, 0o755))
	lock, err := os.Open(cache)
	check(err)
	defer lock.Close()
	check(syscall.Flock(int(lock.Fd()), syscall.LOCK_EX)) // another run may be building the same image

	sum := sha256.Sum256(text)
	image := filepath.Join(cache, fmt.Sprintf("%s-%x", d.suite, sum[:6]))
	if _, err := os.Stat(image); err == nil {
		return image
	}
	t.Logf("building %s, which takes some minutes", image)
	// An interrupted build may have left /dev mounted in its folder, so rm must stay on one file system.
	const build = `rm -rf --one-file-system "$3.new" && mkdir "$3.new" && sh "$1" "$2" "$3.new" && mv "$3.new" "$3"`
	if out, err := exec.Command("sh", "-c", build, "sh", script, d.suite, image).CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", script, d.suite, err, harness.LastLines(string(out), 40))
	}
	return image
}

// buildDeb builds the Debian package of this checkout, and returns its path.
func buildDeb(t *testing.T) string {
	t.Helper()
	dist := t.TempDir()
	out, err := exec.Command("make", "-C", repo.Root, "dist", "TARGETS=linux/amd64", "PACKAGES=deb", "DIST="+dist).CombinedOutput()
	debs, _ := filepath.Glob(filepath.Join(dist, "*.deb")) // fails only for an invalid pattern
	if err != nil || len(debs) != 1 {
		t.Fatalf("make dist wrote %d packages: %v\n%s", len(debs), err, out)
	}
	return debs[0]
}
