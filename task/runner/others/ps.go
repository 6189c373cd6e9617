//go:build unix

package others

import (
	"errors"
	"path"
	"strconv"
	"strings"
	"time"

	"lanjobs/task/text/lazy"
)

// psLine is a line of macOS's ps: pid, parent, CPU time as minutes:seconds, and the path of the program.
var psLine = lazy.Regexp(`(?m)^ *(\d+) +(\d+) +(\d+):(\d\d\.\d\d) +(.*)$`)

// parsePS reads the output of ps. The program of an application also gets the application's name.
func parsePS(text string) (out []proc, err error) {
	for _, m := range psLine().FindAllStringSubmatch(text, -1) {
		p := proc{names: []string{path.Base(m[5])}}
		p.pid, _ = strconv.Atoi(m[1]) // the pattern admits only numbers
		p.parent, _ = strconv.Atoi(m[2])
		p.used, _ = time.ParseDuration(m[3] + "m" + m[4] + "s")
		if app, ok := strings.CutSuffix(path.Dir(m[5]), ".app/Contents/MacOS"); ok {
			p.names = append(p.names, path.Base(app))
		}
		out = append(out, p)
	}
	if len(out) == 0 {
		return nil, errors.New("ps lists no process")
	}
	return out, nil
}
