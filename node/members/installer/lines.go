package installer

import (
	"embed"
	"slices"
	"strings"
	"sync"
	"text/template"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/macos"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/transport"
)

// refused is what a line says if no address has given it the script.
const refused = "lanjobs: nothing was installed: the token is used, expired or revoked, or the cluster does not answer"

// shLine returns the line for sh. The login shell that reads it may be zsh, fish or csh, so the text between the single quotes has no
// backslash, exclamation mark or line break. The script stays in a variable, so what is checked is what runs. busybox 1.35 crashes on
// wget -T.
func shLine(addresses []string, script task.Sum) string {
	return `sh -c 'set -f;k=` + string(script) + `;g="wget -qt1 -Yoff -O-";command -v curl>/dev/null&&g="curl -gfsSm20 --noproxy *";` +
		`for h in ` + strings.Join(addresses, " ") + `;do s=$($g http://$h` + transport.PathInstall + `$k)||continue;` +
		`case $(printf %s "$s"|{ (sha256sum||shasum -a256)2>/dev/null||openssl sha256;}) in *$k*)eval "$s";;esac;echo $h: wrong checksum>&2;done;` +
		`echo ` + refused + `>&2;exit 1' sh`
}

// powerShellLine returns the line for Windows PowerShell 5.1 and PowerShell 7. It never calls exit, which would close the window. It does
// without Get-FileHash, which 5.1 does not find if it has inherited the module path of 7.
func powerShellLine(addresses []string, script task.Sum) string {
	return `& {$k='` + string(script) + `';$w=[Net.WebClient]::new();$w.Proxy=$null;` +
		`$f={[BitConverter]::ToString([Security.Cryptography.SHA256]::Create().ComputeHash($args[0])) -replace '-'};` +
		`foreach($h in '` + strings.Join(addresses, "','") + `'){` +
		`try{$s=$w.DownloadData('http://'+$h+'` + transport.PathInstall + `'+$k)}catch{Write-Warning $_;continue};` +
		`if((&$f $s) -eq $k){& ([scriptblock]::Create([Text.Encoding]::ASCII.GetString($s))) @args;return};` +
		`Write-Warning ($h+': wrong checksum')};throw '` + refused + `'}`
}

//go:embed install.sh install.ps1
var scriptFiles embed.FS

var scripts = sync.OnceValue(func() *template.Template { return template.Must(template.ParseFS(scriptFiles, "*")) })

// systemName matches systems such as linux/arm64. Only those get into a script.
var systemName = lazy.Regexp(`^[a-z0-9]{1,16}/[a-z0-9]{1,16}$`)

// scriptFacts is what a script knows. No value has a character that a shell would interpret.
type scriptFacts struct {
	Nonce    string
	Member   string
	Programs []task.Program
	Others   map[string]string // for each system without a program, the name of a member that has this system
}

// OldestMacOS returns the major version that a Mac needs.
func (scriptFacts) OldestMacOS() int { return macos.Oldest }

// render returns a script. It has no line feed at its end, which sh would drop before it computes the sum.
func (f scriptFacts) render(name string) string {
	var text strings.Builder
	f.Member = names.Clean(f.Member)
	if err := scripts().ExecuteTemplate(&text, name, f); err != nil {
		panic(err) // the scripts are a part of the program
	}
	return strings.TrimSpace(strings.ReplaceAll(text.String(), "\r\n", "\n"))
}

// othersBySystem returns the members that could serve their own program for a system that has none yet.
func othersBySystem(members []apitype.NodeView, programs []task.Program) map[string]string {
	others := map[string]string{}
	for _, n := range members {
		system := n.OS + "/" + n.Arch
		served := slices.ContainsFunc(programs, func(p task.Program) bool { return p.System == system })
		if !served && n.State == apitype.NodeReady && systemName().MatchString(system) {
			others[system] = names.Clean(n.Name)
		}
	}
	return others
}
