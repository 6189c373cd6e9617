# shellcheck shell=bash
# The steps of .ci/run. A step is a function that ends at its first failure. It runs tests with make or "$GO", which is cli/tests/strictgo.
# $work is a temporary folder, and $conda_bin holds the step's programs from conda-forge.

every_change=(readme scripts test test-slow e2e e2e-alone chaos interruptions combinations programs ffmpeg wine race-short lint compile vet-cross sim)
before_release=(vm test-all race race-clusters race-hundred mutants wine-units wine-all sim-all fuzz cross e2e-all ffmpeg-all arm blender nas chaos-mutants interruptions-all combinations-all real-programs other-tools)
with_internet=(vulnerabilities)

# The steps of a lane run one after the other. A step that is not named here is in the lane main.
#   early  while the packages are installed
#   alone  next, with nothing beside them. The step test lends the build cache to another user
#   idle   beside main, on the CPU time that main leaves. They may get little for minutes, so they must not depend on the real clock
declare -A lane=([readme]=early [scripts]=alone [test]=alone [lint]=idle [compile]=idle [vet-cross]=idle [sim]=idle)

for_network='git iproute2 nftables util-linux e2fsprogs procps'
for_tasks='curl python3 procps util-linux podman runc busybox-static'
for_wine='wine wine64 gcc-mingw-w64-x86-64-win32'
for_interruptions="$for_network curl python3-numpy rsync"
for_test="$for_tasks git rpm zsh ksh systemd ffmpeg"
for_e2e="$for_network $for_tasks exfatprogs exfat-fuse ffmpeg gcc libc6-dev chromium make ninja-build parallel jq rpm perl time wget openssl zsh tcsh fish python3-numpy python3-pytest python3-requests python3-venv cron faketime rsync"
declare -A debian=(
	[scripts]=shellcheck
	[test]='make util-linux'
	[test-slow]=$for_test
	[e2e]=$for_e2e
	[e2e-alone]=$for_e2e
	[wine]="$for_wine ffmpeg"
	[compile]='gcc libc6-dev'
	[race-short]="$for_test gcc libc6-dev"
	[chaos]=$for_network
	[interruptions]=$for_interruptions
	[programs]='exim4-daemon-light prometheus util-linux'
	[ffmpeg]=ffmpeg
	[e2e-all]="$for_e2e sudo openssh-client dropbear-bin prometheus"
	[ffmpeg-all]=ffmpeg
	[wine-units]=$for_wine
	[wine-all]=$for_wine
	[arm]=qemu-user-static
	[blender]='blender ffmpeg'
	[nas]="$for_network $for_tasks mmdebstrap ffmpeg"
	[test-all]=$for_test
	[race]="$for_test gcc libc6-dev"
	[race-clusters]='gcc libc6-dev'
	[race-hundred]='gcc libc6-dev'
	[mutants]=$for_test
	[chaos-mutants]=$for_network
	[interruptions-all]=$for_interruptions
	[real-programs]="$for_interruptions gromacs povray"
	[other-tools]="$for_network $for_tasks zsh snakemake openmpi-bin python3-mpi4py"
	[vm]="$for_network qemu-system-x86 mmdebstrap ffmpeg busybox-static"
)
other_ffmpeg='ffmpeg=9.0.*=gpl*'
biome=biome=$(sed -n 's/^BIOME_VERSION = //p' Makefile)
declare -A conda=([scripts]="actionlint ruff $biome" [e2e]=nodejs=26 [programs]='ntfy powershell' [ffmpeg]=$other_ffmpeg [ffmpeg-all]=$other_ffmpeg [other-tools]=dask-jobqueue)

# Each change plays other seeds. The commit's files choose them, so that a run can be repeated.
first_seed() { echo $((0x$(git rev-parse 'HEAD^{tree}' | cut -c1-4) * 30)); }

# e2e FLAGS runs the tests with real processes. They wait more than they work, so more of them than there are CPUs run side by side.
e2e() { "$GO" test -tags e2e ./cli/tests/e2e -timeout 40m -parallel 8 -skip '^TestARM|AtDefaultTempo$' "$@"; }

# e2e_alone runs the tests that e2e leaves out, because their nodes have the default timeouts.
e2e_alone() { "$GO" test -tags e2e ./cli/tests/e2e -timeout 40m -parallel 1 -run 'AtDefaultTempo$'; }

# other_e2e runs the tests that have the tag e2e in any other package, so that a new one cannot be forgotten.
other_e2e() {
	local files names packages
	mapfile -t files < <(git grep -l '^//go:build.*e2e' -- '*_test.go' ':!cli/tests/e2e' | xargs grep -L '^//go:build.*mutants')
	mapfile -t packages < <(dirname "${files[@]/#/./}" | sort -u)
	names=$(sed -n 's/^func \(Test.*\)(.*testing\.T).*/^\1$/p' "${files[@]}" | paste -sd '|')
	(cd "$work" && PATH=$conda_bin:$PATH npm pack --silent axe-core@4.14.2 && tar xzf axe-core-*.tgz package/axe.min.js)
	LANJOBS_AXE=$work/package/axe.min.js "$GO" test -tags e2e -p 1 "${packages[@]}" -run "$names"
}

step-lint() { # gofmt, vet and staticcheck
	make lint-native
}

step-vulnerabilities() { # govulncheck, with the Go project's database
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 . # with a version, so that its modules stay out of go.mod
}

step-scripts() { # actionlint, shellcheck, ruff, and the format of CSS and JavaScript
	# The installer is a Go template. SC3013 is about test -ef, which dash, bash and BusyBox have; SC2088 about a ~ that is meant literally.
	git ls-files .ci/run '*.sh' ':!.ci/steps.sh' ':!node/members/installer/install.sh' |
		xargs shellcheck --external-sources --check-sourced --severity=warning --exclude=SC3013,SC2088
	"$conda_bin/actionlint" .github/workflows/*
	"$conda_bin/ruff" check --no-cache --target-version py310 --select E9,F task/spec/recipe/files
	make lint-web BIOME="$conda_bin/biome"
}

# unusual_places FOLDER fills a new folder with a copy of the checkout that has a space in its path, and with a Mac's long and linked
# TMPDIR. It sets Ubuntu's umask, and goes to the copy.
unusual_places() {
	local temporary=var/folders/zz/zyxvpxvq6csfxvn_n00000000/T checkout="$1/My Projects/lanjobs"
	mkdir -p "$1/private/$temporary" "$checkout"
	ln -s private/var "$1/var"
	umask 002
	cp -R . "$checkout"
	chmod -R g+w "$checkout"
	export TMPDIR=$1/$temporary/
	cd "$checkout" || return
}

step-test() { # the README's make test, without root, with only Go, make and the basic Unix tools, and in unusual places
	local home=$work/user status=0
	unusual_places "$home"
	bash .ci/plain-user.sh "$home" env GO="$GO" STRICTGO_STEP=test STRICTGO_SKIPS=.ci/skips.txt STRICTGO_PASSED="$home/passed" \
		STRICTGO_REST="$home/rest" make test || status=$?
	cp "$home/rest" "$work/rest"
	cp "$home/passed" "$STRICTGO_PASSED"
	return $status
}

step-test-slow() { # make test-slow, in unusual places; after the step test, only the tests that it has not played in full
	[ ! -e "$work/rest" ] || export STRICTGO_ONLY=$work/rest
	unusual_places "$work/root"
	make test-slow
}

step-readme() { # the README's first job
	local line
	line=$(grep '^make build && ' README.md)
	LANJOBS_DATA_DIR=$work/readme sh -c "$line"
}

step-e2e() { # real processes, network namespaces and a browser, with the newest release and a few videos
	LANJOBS_TESTS=medium e2e -parallel 12
	other_e2e
}

step-e2e-alone() { # real nodes with the default timeouts: failovers, slow links and the README
	LANJOBS_TESTS=medium e2e_alone
}

step-sim() { # three new seeds of the clusters and of the lease model, in virtual time
	echo "to repeat: make sim SEEDS=3 FIRST=$(first_seed)"
	make sim SEEDS=3 FIRST="$(first_seed)" SIMULATED='./node/clustertest ./node/worker' \
		RUN='Night|Storms|AnyOrder|RandomMoment|Linearizable|LastMachineAwake|LoseTheirVotes|HouseholdsFind|ModelHasOne'
}

step-wine() { # the Windows program under Wine
	.ci/windows.sh
}

step-compile() { # compiles for wine and race-short, while other steps wait
	local packages
	GOOS=windows GOARCH=amd64 go list -deps -export . >/dev/null
	mapfile -t packages < <(.ci/concurrent.sh)
	CGO_ENABLED=1 go list -race -deps -test -export "${packages[@]}" >/dev/null # unlike go build, it takes packages that have only tests
}

step-race-short() { # the race detector, with the short tests of each package that has goroutines
	make race-short
}

step-chaos() { # one seed of faults on real nodes
	echo "to repeat: make chaos FIRST=$(first_seed)"
	make chaos FIRST="$(first_seed)"
}

step-interruptions() { # ten seeds of a job undisturbed and interrupted, four of them with checkpoint_every
	make interruptions SEEDS=6 FIRST="$(first_seed)"
	make interruptions SEEDS=4 FIRST="$(first_seed)" ONLY=unaware
}

step-combinations() { # 60 seeds of a kind of job with up to three actions of its user
	make combinations SEEDS=60 FIRST="$(first_seed)"
}

step-vet-cross() { # vet for macOS and Windows
	make vet-cross
}

step-programs() { # real ntfy, Exim, PowerShell and promtool, and a user without root
	PATH=$PATH:$conda_bin
	promtool check rules cli/topics/prometheus-rules.yaml
	"$GO" test ./node/monitor/notify ./node/monitor/observe ./task/runner/preflight ./cli/commands/run/request ./cli/tests/rules -run 'TestReal|TestPromtool|TestPowerShell'
	e2e -run TestPowerShell
	"$GO" test -exec 'setpriv --reuid=65534 --regid=65534 --clear-groups' ./task/runner/preflight -run OnlyRootMayEnter
}

step-ffmpeg() { # two versions of ffmpeg in one job, with a few videos, and the captured folders of videos
	LANJOBS_TESTS=medium LANJOBS_OTHER_FFMPEG=$conda_bin e2e -run FromTwoVersionsOfFFmpeg -parallel 2
	"$GO" test ./cli/tests/compat -run TestSyncedFoldersOfReleasesStayDone
}

step-cross() { # builds for every supported system
	make cross
}

step-e2e-all() { # real processes, with every release and every video
	LANJOBS_TESTS=long e2e -timeout 2h
	e2e_alone
}

step-ffmpeg-all() { # two versions of ffmpeg in one job, with every video
	LANJOBS_OTHER_FFMPEG=$conda_bin e2e -run FromTwoVersionsOfFFmpeg -parallel 2
}

step-wine-units() { # the unit tests of the Windows parts under Wine, where they must not skip
	.ci/windows.sh units
}

step-wine-all() { # all tiers of go test ./... for Windows, under Wine
	.ci/windows.sh all
}

step-arm() { # the ARM programs under qemu-user
	make arm
}

step-blender() { # the recipe blender beside a direct render
	make blender
}

step-nas() { # the manual's Dockerfile, built twice with Debian's packages: its node joins, converts a video and stays a member
	LANJOBS_NAS=1 e2e -count=1 -run TestNetDockerAsInTheGuide
}

step-test-all() { # make test-slow, and the tests that play hours or months of virtual time
	make test-all
}

step-race() { # the race detector, with the long tests of all packages but node/clustertest
	make race-packages
}

step-race-clusters() { # the race detector, in the clusters in virtual time
	make race-clusters
}

step-race-hundred() { # the race detector, in the classroom of 100 machines
	make race-hundred
}

step-sim-all() { # 200 new seeds of the clusters in virtual time
	echo "to repeat: make sim FIRST=$(first_seed)"
	make sim FIRST="$(first_seed)"
}

step-fuzz() { # every fuzz target
	make fuzz
}

step-mutants() { # laws that are broken on purpose: a test must notice
	make mutants
}

step-chaos-mutants() { # programs that are broken on purpose: chaos must notice
	make chaos-mutants
}

step-real-programs() { # GROMACS and POV-Ray across three machines
	make real-programs
}

step-other-tools() { # the guide's examples with the real Snakemake, Dask and Open MPI
	LANJOBS_DASK=${conda_bin%/bin} e2e -count=1 -run TestNetGuideWithSlowTools
}

step-interruptions-all() { # 200 seeds of a job undisturbed and interrupted
	make interruptions SEEDS=200 FIRST="$(first_seed)"
}

step-combinations-all() { # each kind of job with each action, and 600 seeds of up to three actions
	make combinations FIRST="$(first_seed)"
}

step-vm-names() { # the names of the steps of vm
	"$GO" test -C cli/tests/vm -tags e2e -run TestEachStepHasItsOwnName -v
}

step-vm() { # real Debian machines under qemu, each step on one system
	nice -n -15 make vm # an emulated machine needs its CPU at once when it goes to sleep
}

# inputs STEP lists the files on which a step of the release check depends, with their hashes. A step without a line depends on all files.
inputs() {
	case $1 in
	sim-all | race-clusters | race-hundred) git ls-files --stage ':!cli' ':!*.md' && git ls-files --stage cli/tests/strictgo ;;
	cross) code_and ;;
	vm) code_and cli/tests/vm ;;
	chaos-mutants) code_and cli/tests/chaos ;;
	combinations-all) code_and cli/tests/combinations ;;
	interruptions-all | real-programs) code_and cli/tests/interruptions '*.md' ;;
	e2e-all | ffmpeg-all | blender | nas | other-tools) code_and cli/tests/e2e '*.md' ;;
	*) git ls-files --stage ;;
	esac
}

# code_and PATH... lists all files but tests and documents, and the named ones. The program embeds the document of the recipes.
code_and() { git ls-files --stage ':!*_test.go' ':!*.md' && git ls-files --stage task/spec/recipe/files "$@"; }
