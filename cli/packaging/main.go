package main

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// release is one run of make dist. It runs at the top of the source tree.
type release struct {
	version  string
	programs []string // a program for each system
	native   string   // the program for this machine, which prints the manual page and the completions
	packages []string // nfpm's names of the package formats
	nfpm     string
	goTool   string
	out      string
}

func main() {
	var r release
	flag.StringVar(&r.version, "version", "", "the version of the programs")
	flag.StringVar(&r.native, "native", "", "lanjobs for this machine")
	packages := flag.String("packages", "", "package formats for Linux, separated by spaces")
	flag.StringVar(&r.nfpm, "nfpm", "", "the path of nfpm")
	flag.StringVar(&r.goTool, "go", "go", "the go command")
	flag.StringVar(&r.out, "out", "", "the folder to write")
	flag.Parse()
	r.programs, r.packages = flag.Args(), strings.Fields(*packages)
	if err := r.write(); err != nil {
		fmt.Fprintln(os.Stderr, "make dist:", err)
		os.Exit(1)
	}
}

const sumsName = "SHA256SUMS"

var (
	semanticVersion = regexp.MustCompile(`^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$`)
	releaseFile     = regexp.MustCompile(`^lanjobs_.+_[a-z0-9]+_[a-z0-9]+\.(tar\.gz|zip|deb|rpm)$`)
)

func (r *release) check() error {
	if !semanticVersion.MatchString(r.version) {
		return fmt.Errorf("VERSION is %q, which lanjobs upgrade cannot order. Write it like 1.2.3 or 1.2.3-rc.1", r.version)
	}
	if len(r.programs) == 0 {
		return errors.New("TARGETS is empty. Name a system, such as TARGETS=linux/amd64")
	}
	for _, format := range r.packages {
		if format != "deb" && format != "rpm" {
			return fmt.Errorf("PACKAGES has %q. It may have deb and rpm", format)
		}
	}
	return nil
}

func (r *release) write() error {
	if err := r.check(); err != nil {
		return err
	}
	common, err := r.commonFiles()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}
	fresh, err := os.MkdirTemp(r.out, ".new-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(fresh)
	for _, program := range r.programs {
		if err := r.writeSystem(fresh, program, common); err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
	}
	return publish(fresh, r.out)
}

// writeSystem writes the archive and the packages of one program into a folder.
func (r *release) writeSystem(dir, program string, common []file) error {
	b, err := r.bundleOf(program, common)
	if err != nil {
		return err
	}
	base := filepath.Join(dir, strings.Join([]string{"lanjobs", r.version, b.os, b.arch}, "_"))
	if b.os == "windows" {
		return b.writeZip(base + ".zip")
	}
	if err := b.writeTar(base + ".tar.gz"); err != nil || b.os != "linux" {
		return err
	}
	return r.writePackages(b, base)
}

// publish moves the files of the folder fresh to out, and writes their checksums. It first removes the files of earlier runs, so that out
// holds one version. Other files stay.
func publish(fresh, out string) error {
	old, err := os.ReadDir(out)
	if err != nil {
		return err
	}
	for _, f := range old {
		if f.Name() == sumsName || releaseFile.MatchString(f.Name()) {
			if err := os.Remove(filepath.Join(out, f.Name())); err != nil {
				return err
			}
		}
	}
	files, err := os.ReadDir(fresh)
	if err != nil {
		return err
	}
	var sums []byte
	for _, f := range files {
		from, to := filepath.Join(fresh, f.Name()), filepath.Join(out, f.Name())
		content, err := os.ReadFile(from)
		if err != nil {
			return err
		}
		if err := os.Rename(from, to); err != nil {
			return err
		}
		sums = fmt.Appendf(sums, "%x  %s\n", sha256.Sum256(content), f.Name())
		fmt.Println(" ", to)
	}
	return os.WriteFile(filepath.Join(out, sumsName), sums, 0o644)
}

// output runs a command with more variables, and returns what it prints. Its error has what the command wrote to standard error.
func output(cmd *exec.Cmd, env ...string) ([]byte, error) {
	cmd.Env = slices.Concat(os.Environ(), env)
	out, err := cmd.Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s", cmd, err, failed.Stderr)
	}
	return out, err
}
