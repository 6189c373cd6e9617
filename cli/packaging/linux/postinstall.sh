#!/bin/sh
# Runs after an install or an upgrade. dpkg passes "configure" and the previous version; rpm passes how many versions are installed.
set -eu
[ -z "${DPKG_ROOT:-}" ] || exit 0 # the package goes into another system, and nothing runs there
unit=/etc/systemd/system/lanjobs.service
case "$1:${2:-}" in
configure: | 1:) upgrade=false ;;
configure:* | [0-9]*) upgrade=true ;;
*) exit 0 ;;
esac

if grep -qs '^ExecStart=/usr/bin/lanjobs ' $unit; then
	if [ -n "${LANJOBS_EXECUTION_ID:-}" ]; then # a restart could stop this task, and the package manager with it
		echo "lanjobs: the service still runs the previous version. As the last step of this job, run: systemctl restart lanjobs"
	elif [ -d /run/systemd/system ]; then
		# Running tasks continue from their checkpoint, or keep running during the restart.
		systemctl try-restart lanjobs || echo "lanjobs: the service did not restart. See why: lanjobs service status" >&2
	fi
elif [ -e $unit ]; then
	echo "lanjobs: the service runs another copy of lanjobs. To run this package's: sudo /usr/bin/lanjobs service install"
elif $upgrade; then
	echo "lanjobs: a node in the background runs the previous version until its user types: lanjobs restart"
else
	echo "lanjobs: type \"lanjobs init\" or \"lanjobs join\", without sudo. Then, to start it with the machine: sudo lanjobs service install"
fi
if [ -e /usr/local/bin/lanjobs ] && ! [ /usr/local/bin/lanjobs -ef /usr/bin/lanjobs ]; then
	echo "lanjobs: /usr/local/bin/lanjobs comes before this package's program in PATH. Remove it when no node runs it."
fi
