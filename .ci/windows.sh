#!/usr/bin/env bash
# Runs the Windows program under Debian's wine: jobs, a service, and a cluster with a Linux member.
# It needs no Windows and no screen. Arguments go to the test of the program, as in: .ci/windows.sh -v -run TestWineRunsAService
# ".ci/windows.sh units" runs the unit tests of the Windows parts instead.
# ".ci/windows.sh all" runs all tiers of "go test ./..." for Windows. Packages or flags after "all" replace ./...
set -euo pipefail

# Debian's wine has no preloader. If Linux happens to put the heap where Windows has its shared data, a program exits with 1 and says
# nothing. A container may refuse to switch the random addresses off.
no_random_addresses=0x0040000 # ADDR_NO_RANDOMIZE of personality(2)
if ((!(0x$(</proc/self/personality) & no_random_addresses))) && setarch -R true 2>/dev/null; then
	exec setarch -R bash "$0" "$@"
fi

cd "$(dirname "$0")/.."
export LANJOBS_TESTS=${LANJOBS_TESTS:-long} RAPID_SEED=${RAPID_SEED:-0}

need=()
command -v wine >/dev/null || need+=(wine wine64)
command -v x86_64-w64-mingw32-gcc >/dev/null || need+=(gcc-mingw-w64-x86-64)
if [ ${#need[@]} -gt 0 ]; then
	apt-get update -qq
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${need[@]}" >/dev/null
fi

work=$(mktemp -d)
export WINEPREFIX="$work/wine" WINEDEBUG=-all WINEDLLOVERRIDES="mscoree,mshtml=" LC_ALL=C.UTF-8 CGO_ENABLED=0
export LANJOBS_WINDOWS_EXE="$work/lanjobs.exe" LANJOBS_WINDOWS_NEXT="$work/next/lanjobs.exe" LANJOBS_WINDOWS_HOLD="$work/hold.exe"
trap 'wineserver -k || true; rm -rf "$work"' EXIT
# The server must stay: a test that started it again would wait for the pipes that it inherits. Its umask decides the access lists of new
# folders, and lanjobs refuses a data folder that others can read. The first program fills the prefix, and services get a PATH only from
# the second boot on.
(
	umask 077
	mkdir "$WINEPREFIX"
	wine reg add 'HKLM\System\CurrentControlSet\Control' /v ServicesPipeTimeout /d 120000 /f # a busy machine may need more than 10 s
	wineserver -k || true # it may have ended by itself
	wineserver -w
	wineserver --persistent
	wine cmd /c exit
) </dev/null >/dev/null 2>&1
x86_64-w64-mingw32-gcc -shared -O1 -o "$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll" testdata/wine/*.c -ladvapi32

if [ "${1:-}" = all ]; then
	shift
	GOOS=windows GOARCH=amd64 go test -vet=off -exec wine -timeout 1h "${@:-./...}" # not $GO: the tests that need Unix skip here
	exit
fi

if [ "${1:-}" = units ]; then
	export GOOS=windows GOARCH=amd64
	"${GO:-go}" test -vet=off -exec wine -count=1 ./task ./task/format/apitype ./task/text/typo ./task/system/{bytelock,localsock,mswin} ./task/runner/others ./transport/pake ./cli/system ./node/machine/callers
	"${GO:-go}" test -vet=off -exec wine -count=1 -run 'ClosedPipe|LookAtStandardInput' ./cli/jobwork/follow ./cli/command
	"${GO:-go}" test -vet=off -exec wine -count=1 -run 'Refused|YAML|Invisible|ClockChanges' ./task/spec/jobfile ./task/policy/schedule ./task/spec/validate
	"${GO:-go}" test -vet=off -exec wine -count=1 -run 'CmdScripts|AReaderKeeps|IsBeingRead|HasItsFileOpen|WindowsShutsDown|Suspended|BuildServers' ./task/runner/{preflight,output,files,guard,process} ./cli/localnode/service ./task/system/{fsync,fileop} ./task/folders/replaced
	LANJOBS_SEEDS=9 "${GO:-go}" test -vet=off -exec wine -count=1 -skip BehindALink ./cli/files/syncer
	exit
fi

GOOS=windows GOARCH=amd64 go build -ldflags '-s -w' -o "$LANJOBS_WINDOWS_EXE" .
GOOS=windows GOARCH=amd64 go build -ldflags '-s -w -X main.version=90.0.0' -o "$LANJOBS_WINDOWS_NEXT" .
x86_64-w64-mingw32-gcc -O1 -o "$LANJOBS_WINDOWS_HOLD" testdata/wine/hold/hold.c
"${GO:-go}" test -vet=off -tags e2e ./cli/tests/e2e -count=1 -parallel 8 -run TestWine "$@"
# PowerShell does not run under wine, and its access lists and logons are not those of Windows: see docs/internals/manual-tests.md.
