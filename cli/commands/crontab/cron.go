package crontab

import (
	"io/fs"
	"regexp"
	"strings"

	"lanjobs/task/text/plaintext"
)

// dialect is a kind of cron. All but that of BusyBox descend from Vixie's.
type dialect int

const (
	debian dialect = iota // also Ubuntu and Raspberry Pi OS
	cronie                // Fedora, Red Hat, Arch and SUSE
	macOS
	busyBox // Alpine, and many NAS
)

// cron describes the cron of a machine.
type cron struct {
	dialect dialect
	path    string            // the PATH of a line whose crontab sets none
	session map[string]string // the environment variables that PAM gives to each line
}

// findCron returns the cron of a machine. root is the machine's root folder.
func findCron(goos string, root fs.FS) cron {
	const shortPath = "/usr/bin:/bin"
	exists := func(name string) bool {
		_, err := fs.Stat(root, name)
		return err == nil
	}
	isDebian := exists("etc/debian_version") && !exists("usr/sbin/crond")
	switch {
	case goos == "darwin":
		return cron{dialect: macOS, path: shortPath}
	case !isDebian && hasBusyBoxCrond(root):
		return cron{dialect: busyBox, path: busyBoxPath}
	case !isDebian:
		return cron{dialect: cronie, path: shortPath + ":/usr/sbin:/sbin", session: readSession(root, "etc/environment")}
	}
	found := cron{dialect: debian, path: shortPath, session: readSession(root, "etc/environment", "etc/default/locale")}
	unit, _ := fs.ReadFile(root, "lib/systemd/system/cron.service")
	inheritsPath := regexp.MustCompile(`(?m)^ExecStart=.* -P\b`).Match(unit) // as on Ubuntu
	if inheritsPath {
		found.path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
		if path := found.session["PATH"]; path != "" {
			found.path = path
		}
	}
	return found
}

// readSession returns the environment variables that pam_env reads from files. Like pam_env, it skips missing files and invalid lines.
func readSession(root fs.FS, files ...string) map[string]string {
	setting := regexp.MustCompile(`^\s*(?:export )?(\w+)=([^#]*)`)
	session := map[string]string{}
	for _, file := range files {
		text, _ := fs.ReadFile(root, file)
		for _, line := range plaintext.Lines(string(text)) {
			if found := setting.FindStringSubmatch(line); found != nil {
				session[found[1]] = unquote(found[2])
			}
		}
	}
	return session
}

func unquote(text string) string {
	if plaintext.IsQuoted(text) {
		return text[1 : len(text)-1]
	}
	return text
}

// value returns the value of an environment line, given the text after its equals sign.
func (c cron) value(text string) string {
	value := unquote(strings.Trim(text, blanks))
	if c.dialect == debian { // it trims and unquotes twice, although its manual says that quotes keep blanks
		return unquote(strings.TrimRight(value, blanks))
	}
	return value
}

// split divides the rest of a line at its first % into the text for the shell and its standard input. BusyBox gives % no meaning.
func (c cron) split(text string) (script, input string) {
	if c.dialect == busyBox {
		return text, ""
	}
	unescaped := `%\`
	if c.dialect == cronie {
		unescaped = "%"
	}
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] == '%':
			return b.String(), standardInput(text[i+1:])
		case text[i] == '\\' && i+1 < len(text):
			i++
			if strings.IndexByte(unescaped, text[i]) < 0 {
				b.WriteByte('\\')
			}
		}
		b.WriteByte(text[i])
	}
	return b.String(), ""
}

// standardInput returns what a command reads, given the text after the first % of its line.
func standardInput(text string) string {
	input := strings.NewReplacer(`\%`, "%", "%", "\n").Replace(text)
	if input != "" && !strings.HasSuffix(input, "\n") {
		input += "\n"
	}
	return input
}
