#!/usr/bin/env bash
# The release check. It plays the slow steps of .ci/steps.sh one at a time, goes on after a failure, and notes the hash of the inputs
# with which each step has passed. Each step of the virtual machines has a note of its own.
#
#   make release-check                  the steps that have not passed with their present inputs
#   make release-check STEPS='NAME...'  these steps, even if they have passed; a name may be a part of a VM step's, as in vm or sleep/idle
#   bash .ci/release.sh --table         no step
set -uo pipefail
cd "$(dirname "$0")/.." || exit
before_release=()
# shellcheck source=/dev/null # it is checked as a part of .ci/run
. .ci/steps.sh

refuse() {
	echo "$1" >&2
	exit 2
}

# The notes have a line STEP HASH for each pass. Only this script writes them, and git ignores them.
notes=.ci/passed.txt
touch "$notes" || exit

# hash_of STEP prints the hash of Go's version and of a step's inputs, committed or not. An index of its own leaves the user's alone.
hash_of() (
	folder=$(mktemp -d) || exit
	trap 'rm -r "$folder"' EXIT
	cp -p "$(git rev-parse --git-path index)" "$folder/index" || exit
	export GIT_INDEX_FILE=$folder/index
	git add --all && { go version && inputs "$1"; } | git hash-object --stdin
)

# hashes holds what read_hashes has last found. The steps of the virtual machines share the entry vm.
declare -A hashes
read_hashes() {
	local step
	for step; do
		hashes[$step]=$(hash_of "$step") || refuse "cannot read the inputs of the step $step"
	done
}

line_of() { echo "$1 ${hashes[${1%%/*}]}"; }

has_passed() { grep -qxF "$(line_of "$1")" "$notes"; }

note() {
	if [ "$(hash_of "${1%%/*}")" = "${hashes[${1%%/*}]}" ]; then
		line_of "$1" >>"$notes"
	else
		echo "the inputs of $1 have changed while it ran, so it stays open" >&2
	fi
}

forget() {
	local others
	others=$(grep -vxF "$(line_of "$1")" "$notes")
	echo "$others" >"$notes"
}

table() {
	local step result open=0
	read_hashes "${before_release[@]}"
	printf '\n%-52s %-8s  %s\n' step inputs result
	for step in "${steps[@]}"; do
		result=passed
		has_passed "$step" || result=open open=$((open + 1))
		printf '%-52s %.8s  %s\n' "$step" "${hashes[${step%%/*}]}" $result
	done
	echo "$((${#steps[@]} - open)) passed, $open open"
}

# note_vm_steps copies the output of the step vm, and notes each of its steps as soon as that has passed.
note_vm_steps() {
	local line passed='^ *--- PASS: TestVM/([^/]+/[^/#]+)(#[0-9]+)?/([^ ]+) ' # go test numbers the parts that share a system
	trap '' INT # read on while the test cleans up
	while IFS= read -r line; do
		printf '%s\n' "$line"
		if [[ $line =~ $passed ]]; then note "vm/${BASH_REMATCH[1]}/${BASH_REMATCH[3]}"; fi
	done
}

# play_vm STEP... plays steps of the virtual machines in one call, so that they share their boots.
play_vm() {
	local names
	names=$(printf '%s\n' "${@#vm/}" | paste -sd '|')
	RUN="^($names)\\z" bash .ci/run vm | note_vm_steps # make would expand a $
}

steps=()
for step in "${before_release[@]}"; do
	if [ "$step" != vm ]; then
		steps+=("$step")
		continue
	fi
	listing=$(bash .ci/run vm-names) || refuse "$listing"
	mapfile -t names < <(sed -n 's|.*: step vm/|vm/|p' <<<"$listing")
	[ ${#names[@]} -gt 0 ] || refuse "the step vm-names has printed no name: $listing"
	steps+=("${names[@]}")
done

if [ "$*" = --table ]; then
	table
	exit
fi
for name; do
	[[ $(printf '/%s/\n' "${steps[@]}") == *"/$name/"* ]] || refuse "there is no step \"$name\". To see the steps, type: bash .ci/release.sh --table"
done

# is_chosen STEP [NAME...] reports whether one of the names means a step. Without names, it chooses the steps that are open.
is_chosen() {
	local step=$1 name
	shift
	for name; do
		[[ /$step/ != *"/$name/"* ]] || return 0
	done
	[ $# -eq 0 ] && ! has_passed "$step"
}

read_hashes "${before_release[@]}"
vm_steps=() other_steps=()
for step in "${steps[@]}"; do
	is_chosen "$step" "$@" || continue
	forget "$step" # a step that is repeated stays open after a failure or an interruption
	case $step in
	vm/*) vm_steps+=("$step") ;;
	*) other_steps+=("$step") ;;
	esac
done

trap table EXIT
trap 'exit 130' INT
status=0
[ ${#vm_steps[@]} -eq 0 ] || play_vm "${vm_steps[@]}" || status=1
for step in "${other_steps[@]}"; do
	read_hashes "$step" # they may have changed during the steps before it
	forget "$step"
	if bash .ci/run "$step"; then note "$step"; fi
done
read_hashes "${before_release[@]}"
for step in "${vm_steps[@]}" "${other_steps[@]}"; do
	has_passed "$step" || status=1 # also if make vm has left a step out
done
exit $status
