#!/bin/sh
# Prints the version of this source tree, a space, and its commit. Versions are ordered as in semantic versioning:
#
#   0.3.0                                            the unchanged commit with the tag v0.3.0
#   0.3.0-dev.20261226011631.0+e32bd0c5              any other commit: the next release (main.go), and the commit's time in UTC
#   0.3.0-dev.20261226011631.2+4e7bea75              a commit with two ancestors of the same second, as a rebase makes them
#   0.3.0-rc.1.dev.20261226011631.0+e32bd0c5         a commit after the tag v0.3.0-rc.1, because "dev" sorts before "rc"
#   0.3.0-dev.20261226011631.0+e32bd0c5.dirty.3f2a   with changes that are not committed, and their checksum
#   0.3.0-dev                                        sources without git that git archive did not make
#
# The time orders commits because a shallow clone and an archive know it too. They do not know the number of commits.
# The count is written even if it is 0: rpm reads "+" like ".", and would compare one version's commit with the other's count.
set -eu
cd "$(dirname "$0")/../.."
next=$(sed -n 's/^const nextRelease = "\(.*\)"$/\1/p' main.go)

# git archive fills in these three values. After a tag, git describes a commit as in v0.3.0-rc.1-4-ge32bd0c.
commit='$Format:%H$' seconds='$Format:%ct$' tag='$Format:%(describe:tags,match=v[0-9]*)$'
earlier=0 changes=
# Without the test for .git, sources that were unpacked inside another repository would get the commit of that repository.
if [ -e .git ] && head=$(git rev-parse HEAD); then
	commit=$head
	seconds=$(git log -1 --no-show-signature --format=%ct)
	tag=$(git describe --tags --match 'v[0-9]*' 2>/dev/null || true)
	earlier=$(($(git rev-list --count --max-age="$seconds" HEAD) - 1))
	if [ -n "$(git --no-optional-locks status --porcelain --untracked-files=no)" ]; then
		changes=.dirty.$(git diff-index --patch --binary HEAD | git hash-object --stdin | cut -c1-4)
	fi
fi
case $commit in *Format*) echo "$next-dev" && exit ;; esac

commit=$(echo "$commit" | cut -c1-8)
release=$(echo "$tag" | sed -nE 's/^v([0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?)$/\1/p')
if [ -n "$release" ] && [ -z "$changes" ]; then
	echo "$release $commit"
	exit
fi
time=$(date -u -d "@$seconds" +%Y%m%d%H%M%S 2>/dev/null || date -u -r "$seconds" +%Y%m%d%H%M%S) # GNU, then BSD
base=$next-dev
case $tag in "v$next-rc"*) base=$(echo "$tag" | sed -E 's/^v//; s/-[0-9]+-g[0-9a-f]+$//').dev ;; esac
echo "$base.$time.$earlier+$commit$changes $commit"
