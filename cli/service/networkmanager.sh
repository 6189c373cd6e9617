#!/bin/sh
# Written by lanjobs service install, or part of its package. The next install overwrites this file.
# Before a sleep, NetworkManager takes the network down at once, but waits for the scripts in this folder. This one waits until lanjobs
# has handed over its vote and its tasks, and has released its delay lock. logind limits that time, by default to 5 seconds.
logind() {
	verb=$1
	shift
	busctl --timeout=5 "$verb" org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager "$@" 2>/dev/null
}

while [ "$(logind get-property PreparingForSleep)" = "b true" ]; do
	case $(logind call ListInhibitors) in
	*'"sleep" "lanjobs" "moves its tasks to other machines first" "delay"'*) sleep 0.3 ;;
	*) break ;;
	esac
done
