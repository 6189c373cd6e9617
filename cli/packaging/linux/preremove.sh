#!/bin/sh
# Runs before the program is removed or replaced. dpkg passes "remove" or "upgrade"; rpm passes how many versions will be left.
# A node without its program would accept tasks and fail them, so a removal stops the nodes. They hand over their work, and their data stays.
set -eu
[ -z "${DPKG_ROOT:-}" ] || exit 0 # the package is in another system, and nothing runs there
case "$1" in remove | 0) ;; *) exit 0 ;; esac

if grep -qs '^ExecStart=/usr/bin/lanjobs ' /etc/systemd/system/lanjobs.service; then
	/usr/bin/lanjobs service uninstall >/dev/null || echo "lanjobs: the service was not removed. Type: systemctl disable --now lanjobs" >&2
fi

# nodes prints the process ids of the nodes that run this package's program. A container has another root, and its own program.
nodes() {
	for p in /proc/[0-9]*; do
		case $(readlink "$p/exe" 2>/dev/null) in /usr/bin/lanjobs | /usr/bin/lanjobs*" (deleted)") ;; *) continue ;; esac
		[ "$p/root" -ef / ] || continue
		if tr '\0' '\n' 2>/dev/null <"$p/cmdline" | awk 'NR == 2 && $0 == "serve" || $0 == "--foreground" { node = 1 } $0 == "--" { exit } END { exit !node }'; then
			echo "${p#/proc/}"
		fi
	done
}

# folder prints the data folder of a node. The node has its database open, or its lock if it has started an upgraded program.
folder() {
	for fd in /proc/"$1"/fd/*; do
		file=$(readlink "$fd") || continue
		case $file in
		*/node.db) printf '%s\n' "${file%/node.db}" && return ;;
		*/programs/launcher.lock) printf '%s\n' "${file%/programs/launcher.lock}" && return ;;
		esac
	done
	return 1
}

for pid in $(nodes); do
	echo "lanjobs: stopping the node (process $pid). Its data stays."
	# A bare signal would leave tasks running, in case a restart follows.
	{ data=$(folder "$pid") && /usr/bin/lanjobs stop --data-dir "$data" >/dev/null; } || kill "$pid" || true
done
waited=0
while [ -n "$(nodes)" ] && [ $waited -lt 90 ]; do # as long as the service manager waits
	sleep 1
	waited=$((waited + 1))
done
