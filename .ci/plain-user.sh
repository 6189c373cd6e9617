#!/usr/bin/env bash
# Runs a command as a user without root, whose PATH has only Go, make and the basic Unix tools. Call it as root, in the checkout.
#
#   bash .ci/plain-user.sh HOME COMMAND...
#
# HOME is a new folder, and gets a copy of the checkout. The user borrows root's Go and its caches, so that nothing is compiled twice.
set -euo pipefail
home=$1
shift
user=65534
basic_packages=(bash coreutils dash diffutils findutils grep gzip sed tar make)

mkdir "$home" "$home"/{bin,tmp,goroot,modules,cache}
cp -R . "$home/lanjobs"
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
	cd "$0/lanjobs"
	exec "$@"' "$home" \
	setpriv --reuid=$user --regid=$user --clear-groups \
	env -i HOME="$home" TMPDIR="$home/tmp" PATH="$home/goroot/bin:$home/bin" \
	GOMODCACHE="$home/modules" GOCACHE="$home/cache" GOFLAGS="${GOFLAGS:-}" GOPROXY=off "$@"
