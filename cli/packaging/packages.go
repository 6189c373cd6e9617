package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// writePackages lets nfpm write the packages of a bundle for Linux. base is their path without the extension.
func (r *release) writePackages(b *bundle, base string) error {
	if len(r.packages) == 0 {
		return nil
	}
	stage, err := os.MkdirTemp("", "lanjobs-package-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(stage)
	for _, f := range b.files {
		path := filepath.Join(stage, filepath.Base(f.name))
		if f.name == "lanjobs.1" {
			err = writeGzip(path+".gz", f.content)
		} else {
			err = os.WriteFile(path, f.content, f.mode)
		}
		if err != nil {
			return err
		}
	}
	arm, _, _ := strings.Cut(b.arm, ",") // GOARM may be 7,softfloat
	for _, format := range r.packages {
		cmd := exec.Command(r.nfpm, "package", "--config", "cli/packaging/linux/nfpm.yaml", "--packager", format, "--target", base+"."+format)
		if _, err := output(cmd, "STAGE="+stage, "VERSION="+r.version, "ARCH="+b.arch+arm, "SOURCE_DATE_EPOCH="+strconv.FormatInt(b.date.Unix(), 10)); err != nil {
			return err
		}
	}
	return nil
}
