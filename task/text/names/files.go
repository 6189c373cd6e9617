package names

import (
	"fmt"
	"strings"

	"lanjobs/task/text/lazy"
)

var windowsDevice = lazy.Regexp(`(?i)^(con|prn|aux|nul|com\d|lpt\d) *(\.|$)`)

// Storable returns an error if an operating system refuses the name of a file, or would silently store the file under another name.
func Storable(goos, name string) error {
	if goos != "windows" {
		return nil
	}
	for part := range strings.SplitSeq(name, "/") {
		switch i := strings.IndexFunc(part, func(r rune) bool { return r < ' ' || strings.ContainsRune(`<>:"\|?*`, r) }); {
		case i >= 0:
			return fmt.Errorf("names on Windows cannot have %q", part[i:i+1])
		case strings.TrimRight(part, ". ") != part:
			return fmt.Errorf("names on Windows cannot end with %q", part[len(part)-1:])
		case windowsDevice().MatchString(part):
			return fmt.Errorf("%q is a reserved device name on Windows", part)
		}
	}
	return nil
}

// IsWithin reports whether a path is a folder, or lies below it. Both are clean and have slashes. It compares text, and follows no link.
func IsWithin(path, folder string) bool {
	if folder == "/" {
		return strings.HasPrefix(path, "/")
	}
	return path == folder || strings.HasPrefix(path, folder+"/")
}

// IsBelow is IsWithin without the folder itself.
func IsBelow(path, folder string) bool { return path != folder && IsWithin(path, folder) }
