#!/bin/sh
# install.sh install|uninstall PREFIX [DESTDIR]: what make install and make uninstall do.
set -eu
action=$1 prefix=${2%/} destdir=${3:-}
case $prefix in "~" | "~/"*) prefix=$HOME${prefix#"~"} ;; esac # only some shells expand PREFIX=~/x
top=$destdir$prefix
program=$top/bin/lanjobs
fail() {
	echo "make $action: $*" >&2
	exit 1
}

# each calls a function with every file below PREFIX, its mode, and the command that prints it.
each() {
	"$1" bin/lanjobs 755 cat bin/lanjobs
	"$1" share/man/man1/lanjobs.1 644 bin/lanjobs man
	"$1" share/bash-completion/completions/lanjobs 644 bin/lanjobs completion bash
	"$1" share/zsh/site-functions/_lanjobs 644 bin/lanjobs completion zsh
	"$1" share/fish/vendor_completions.d/lanjobs.fish 644 bin/lanjobs completion fish
}

# put replaces a file by renaming, because a running node and its tasks need a whole program at every moment.
put() {
	file=$top/$1 mode=$2
	shift 2
	if ! { mkdir -p "${file%/*}" && "$@" >"$file.new" && chmod "$mode" "$file.new" && mv -f "$file.new" "$file"; }; then
		rm -f "$file.new"
		fail "cannot write $file. Use sudo, or a folder of your own: make install PREFIX=~/.local"
	fi
}

remove() { rm -f "$top/$1"; }

# runs reports whether a node runs the installed program.
runs() { ps -A -ww -o args= 2>/dev/null | NODE="$program serve" awk 'index($0, ENVIRON["NODE"]) == 1 { found = 1 } END { exit !found }'; }

if [ "$action" = uninstall ]; then
	[ -e "$program" ] || fail "$program does not exist. Name the PREFIX that make install had."
	if runs; then
		fail "a node runs $program, and would fail its tasks without it. First type: lanjobs stop   or: sudo lanjobs service uninstall"
	fi
	each remove
	echo "Removed $program. The data of its node stays."
	exit
fi

[ -e bin/lanjobs ] || fail "Go is not in PATH, and bin/lanjobs is not built. With Go 1.27, and without sudo, first type: make build"
export LANJOBS_DATA_DIR=bin/none # so that no newer program that an upgrade has left in a data folder answers instead
version=$(bin/lanjobs version -o name) || fail "bin/lanjobs does not run on this machine. For other systems: make dist"
umask 022
each put
echo "Installed lanjobs $version as $program"
[ -z "$destdir" ] || exit 0
if runs; then
	echo "The node still runs the previous version. Type: lanjobs restart   or: sudo lanjobs service install"
fi
found=$(command -v lanjobs || true)
if [ -z "$found" ]; then
	echo "That folder is not in your PATH. Add it: export PATH=\"$(cd "$top/bin" && pwd):\$PATH\""
elif ! [ "$found" -ef "$program" ]; then
	echo "The command lanjobs still runs $found, which your PATH finds first."
fi
