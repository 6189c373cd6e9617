# shellcheck shell=bash
# The functions that the checks of a script call. checks.go joins them into one line, so a line here has one command, and no comment
# behind it. Each sh must be able to read them. What only bash has stands behind a test of its version.

_lanjobs_outlasts=
_lanjobs_opened=
_lanjobs_lent=

# keep returns the exit code that the function before it has seen.
_lanjobs_keep() {
	return "$_lanjobs_code"
}

# lend and take_back enclose a pipeline of a script that does not run with pipefail.
_lanjobs_lend() {
	_lanjobs_code=$?
	shopt -qo pipefail || _lanjobs_lent=1
	set -o pipefail
	return "$_lanjobs_code"
}

_lanjobs_take_back() {
	_lanjobs_code=$?
	[ -z "$_lanjobs_lent" ] || set +o pipefail
	_lanjobs_lent=
	return "$_lanjobs_code"
}

# A member of a pipeline runs as: open; ( start; MEMBER ); judge. All of that is in the member's own process.
# The argument says whether the member has commands inside it, for which set -E runs the script's ERR trap.
_lanjobs_open() {
	_lanjobs_code=$?
	_lanjobs_flags=$-
	set +ex
	_lanjobs_traps=
	case $1$- in
	true*E*) _lanjobs_traps=$(trap -p ERR) ;;
	esac
	[ -z "${BASH_VERSION-}" ] || trap - ERR
	[ -z "$_lanjobs_outlasts" ] || trap : TERM
}

_lanjobs_start() {
	[ -z "$_lanjobs_outlasts" ] || trap 'wait; exit 143' TERM
	[ -z "$_lanjobs_lent" ] || set +o pipefail
	_lanjobs_lent=
	eval "$_lanjobs_traps"
	case $_lanjobs_flags in
	*e*) set -e ;;
	esac
	case $_lanjobs_flags in
	*x*) set -x ;;
	esac
	return "$_lanjobs_code"
}

_lanjobs_no_match() {
	_lanjobs_code=$?
	[ "$_lanjobs_code" = 1 ] || return "$_lanjobs_code"
}

# The arguments: whether a question follows, whether the member may be cut off, how to report it, its line, and its name.
_lanjobs_judge() {
	_lanjobs_code=$?
	[ "$_lanjobs_code" != 0 ] && [ "$1" != always ] || exit 0
	# SIGPIPE may have come from another pipe or a socket. Then the reader is still there, and takes this line break.
	[ "$2 $_lanjobs_code" != 'true 141' ] || (echo) 2>/dev/null || exit 0
	[ "$3" != insists ] || _lanjobs_flags=e
	# Inside a condition, the shell ignores -e.
	(set -e; false; exit 0)
	case $?$_lanjobs_flags in
	1*e*) _lanjobs_report "$@" ;;
	*) [ "$1" != in-test ] || exit 0 ;;
	esac
	exit "$_lanjobs_code"
}

_lanjobs_report() {
	case $3$(set +o) in
	-*) ;;
	*'-o pipefail'*) echo "[lanjobs: in line $4, $5 has failed in a pipe with exit code $_lanjobs_code]" >&2 ;;
	*) return ;;
	esac
	[ "$3" != cuts ] || echo "$0: line $4: a pipeline has failed, and the rest of its subshell did not run" >&2
}

# The rest is for the bash 3.2 of macOS, and for BusyBox.

# Before version 4.4, bash keeps -e inside $(...) only in its POSIX mode, which lacks <(...). A script that needs both calls leave_posix,
# and begins each substitution with inherit. SHELLOPTS still has the options of the parent there.
_lanjobs_leave_posix() {
	[ -n "${BASH_VERSION-}" ] && ! shopt -q inherit_errexit || return 0
	set +o posix
	shopt -s expand_aliases
}

_lanjobs_inherit() {
	_lanjobs_code=$?
	case ${SHELLOPTS-} in
	*errexit*) set -e ;;
	esac
	return "$_lanjobs_code"
}

# is_missed reports whether a command has failed in a bash that may go on.
_lanjobs_is_missed() {
	_lanjobs_code=$?
	[ "$_lanjobs_code" != 0 ] && [ "${BASH_VERSINFO-4}" -lt 4 ]
}

_lanjobs_ran() {
	_lanjobs_code=$? _lanjobs_opened=1
	return "$_lanjobs_code"
}

_lanjobs_has_not_run() {
	_lanjobs_code=$?
	[ -n "$_lanjobs_opened" ] || return 0
	_lanjobs_opened=
	return 1
}

# guard_trap puts has_died before the action of the script's EXIT trap.
_lanjobs_guard_trap() {
	_lanjobs_code=$?
	[ "${BASH_VERSINFO-4}" -lt 4 ] && [ "$BASH_SUBSHELL" = 0 ] || return "$_lanjobs_code"
	eval "set -- $(trap -p EXIT)"
	_lanjobs_guard='if { _lanjobs_has_died $? "$BASH_COMMAND"; } 2>/dev/null; then _lanjobs_die || :; else { _lanjobs_keep && :; } 2>/dev/null; fi; '
	_lanjobs_action=${3-}
	_lanjobs_action=${_lanjobs_action//"$_lanjobs_guard"/}
	# shellcheck disable=SC2064 # the variables hold the code
	[ -z "$_lanjobs_action" ] || trap "$_lanjobs_guard$_lanjobs_action" EXIT
	return "$_lanjobs_code"
}

_lanjobs_end() {
	_lanjobs_code=$? _lanjobs_ended=1
	return "$_lanjobs_code"
}

# If the exit code is 0 although the script has neither reached its end nor called exit, a fatal error has ended it.
_lanjobs_has_died() {
	_lanjobs_code=$1
	case "$1${_lanjobs_ended-}: $2 " in
	0:*' exit '*) return 1 ;;
	0:*) return 0 ;;
	esac
	return 1
}

_lanjobs_die() {
	(false; eval "$_lanjobs_action")
	exit 1
}
