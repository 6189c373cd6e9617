#!/usr/bin/env bash
# Runs a command as a user without root, whose PATH has only Go, make and the basic Unix tools. Call it as root.
#
#   bash .ci/plain-user.sh HOME COMMAND...
#
# The user gets the folder HOME, which must contain the working directory and TMPDIR. The user borrows root's Go and its caches, so
# that nothing is compiled twice.
set -euo pipefail
home=$1
shift
user=65534
basic_packages=(bash coreutils dash diffutils findutils grep gzip sed tar make)

mkdir "$home"/{bin,goroot,modules,cache}
dpkg-query -L "${basic_packages[@]}" | grep -E '^(/usr)?/bin/.' | xargs ln -sf -t "$home/bin"
ln -s "$(command -v awk)" "$home/bin"
go mod download
cache=$(go env GOCACHE)
owner=$(stat -c %u:%g "$cache")
trap 'chown -hR "$owner" "$cache"' EXIT
chown -hR $user:$user "$home" "$cache"

# The mounts lead past root's home, which others may not enter. They end with the command.
unshare --mount bash -ec '
	mount --bind "$(go env GOROOT)" "$0/goroot"
	mount --bind "$(go env GOMODCACHE)" "$0/modules"
	mount --bind "$(go env GOCACHE)" "$0/cache"
	exec "$@"' "$home" \
	setpriv --reuid=$user --regid=$user --clear-groups \
	env -i HOME="$home" TMPDIR="$TMPDIR" PATH="$home/goroot/bin:$home/bin" \
	GOMODCACHE="$home/modules" GOCACHE="$home/cache" GOFLAGS="${GOFLAGS:-}" GOPROXY=off "$@"
