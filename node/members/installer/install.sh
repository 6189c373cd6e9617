# Fetches lanjobs from {{.Member}}, checks it, and lets it install itself. {{.Nonce}}
# The line has checked this script. It has set g (the command that fetches), h (the member's address) and k (the sum of this script).
# The arguments are the token, and then flags for lanjobs join.

fail() {
	echo "lanjobs: $1 Nothing was installed." >&2
	shift
	for hint; do echo "      $hint" >&2; done
	exit 1
}

[ $# -gt 0 ] || fail "the line is cut off: the token at its end is missing."
unset token # if the user has exported this name, tasks would inherit the value
token=$1
shift

os=$(uname -s | tr A-Z a-z)
arch=$(uname -m)
case $arch in
x86_64) arch=amd64 ;;
aarch64) arch=arm64 ;;
armv*) arch=arm ;;
i?86) arch=386 ;;
loongarch64) arch=loong64 ;;
esac
case $os in
darwin)
	[ "$(/usr/sbin/sysctl -n hw.optional.arm64 2>/dev/null)" != 1 ] || arch=arm64 # under Rosetta, uname says x86_64
	macos=$(SYSTEM_VERSION_COMPAT=0 sw_vers -productVersion 2>/dev/null)
	if [ "${macos%%.*}" -lt {{.OldestMacOS}} ] 2>/dev/null; then
		fail "this Mac has macOS $macos, and lanjobs needs macOS {{.OldestMacOS}} or later." "Upgrade macOS, and repeat the line."
	fi
	;;
mingw* | msys* | cygwin*) fail "this is Windows." "Paste the other line of lanjobs token create --install into PowerShell." ;;
esac
system=$os/$arch

other=
case $system in
{{- range $system, $name := .Others}}
{{$system}}) other={{$name}} ;;
{{- end}}
esac
case $system in
{{- range .Programs}}
{{.System}}) sum={{.Sum}} size={{.Size}} ;;
{{- end}}
*) fail "{{.Member}} has no program for $system, only for{{range .Programs}} {{.System}}{{end}}." \
	"On a member with the sources of lanjobs, type: make dist TARGETS=$system && lanjobs token create --install dist/" \
	${other:+"Or on $other, which has this system: lanjobs token create --install"} "Then paste the new line here." ;;
esac

# The download goes into the home folder, because /tmp may be small or forbid programs.
[ -d "$HOME" ] || fail "this user has no home folder ($HOME)." "Create it, or log in as another user."
set +f
for old in "$HOME"/.lanjobs-download.*; do # left by a power cut
	[ "${old##*.}" != $$ ] && kill -0 "${old##*.}" 2>/dev/null || rm -rf "$old"
done
set -f
folder=$HOME/.lanjobs-download.$$
program=$folder/lanjobs
trap 'rm -rf "$folder"' EXIT
trap 'exit 130' HUP INT PIPE TERM
mkdir -m 700 "$folder" || fail "cannot write to $HOME."

case $g in
curl*) g="curl -gfsS --noproxy * --connect-timeout 20 --speed-time 60" ;;
*) if wget --version >/dev/null 2>&1; then g="$g -T60"; fi ;; # only GNU wget knows --version
esac
echo "Fetching lanjobs for $system from {{.Member}} ($((size / 1000000)) MB) ..." >&2
if ! $g "http://$h/install/$k/$system" >"$program" </dev/null; then
	rm -f "$program"
	free=$(df -Pk "$folder" 2>/dev/null | { read -r _ && read -r _ _ _ free _ && echo "$free"; })
	[ "${free:-$size}" -gt $((size / 1024)) ] || fail "the disk of $HOME is full." "Make room for $((2 * size / 1000000)) MB, and repeat the line."
	fail "the download from {{.Member}} has failed." \
		"Repeat the line. If its token has ended or {{.Member}} was upgraded, make a new one there: lanjobs token create --install"
fi
case $({ (sha256sum || shasum -a 256) 2>/dev/null || openssl sha256; } <"$program") in
*"$sum"*) ;;
*) fail "the download has a wrong checksum, so it was not run." "Repeat the line. If it happens again, something on the network changes the data." ;;
esac
chmod 700 "$program"
"$program" --version >/dev/null </dev/null || fail "the program for $system does not run in $HOME." \
	"That disk may forbid programs (noexec), or the CPU needs another build: see docs/guides/install.md."

echo "$token" | "$program" join "$h" --install --token-file - "$@"
code=$?
# Exit code 7 is a conflict, such as a name that is taken.
[ $code != 7 ] || echo "      A flag such as --node-name NAME or --replace goes at the end of the line that you pasted." >&2
exit $code
