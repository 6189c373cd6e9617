#!/bin/sh
# Written by lanjobs service install, or part of its package. The next install overwrites this file.
# Before a sleep, NetworkManager takes the network down at once, but waits for the scripts in this folder. This one waits until lanjobs
# has handed over its vote and its tasks and has released its delay lock, or until logind no longer waits for that lock.
logind() {
	verb=$1
	shift
	busctl --timeout=5 "$verb" org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager "$@" 2>/dev/null
}

# shellcheck disable=SC2046 # the answer has four words, such as: b true t 5000000
set -- $(logind get-property PreparingForSleep InhibitDelayMaxUSec)
[ "${2:-}" = true ] || exit 0
seconds=30 # lanjobs takes no longer, whatever logind allows
[ ${#4} -gt 8 ] || [ "$4" -gt 30000000 ] || seconds=$(($4 / 1000000))
while [ $((seconds -= 1)) -ge 0 ]; do
	sleep 1 # on a slow machine, asking more often would take the processor from the node
	case $(logind call ListInhibitors) in
	*'"sleep" "lanjobs" "moves its tasks to other machines first" "delay"'*) ;;
	*) break ;;
	esac
done
