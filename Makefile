# lanjobs: build, test, measure. `make help` lists the targets.
SOURCE  := $(shell sh cli/packaging/version.sh)
VERSION ?= $(word 1,$(SOURCE))
COMMIT  ?= $(word 2,$(SOURCE))
GO      ?= go
# The tag leaves out a Markdown library that lanjobs does not use, and that would slow the start of every command.
GOFLAGS_BUILD = -tags urfave_cli_no_docs -ldflags "-s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)"
TARGETS = linux/amd64 linux/arm64 linux/arm darwin/arm64 darwin/amd64 windows/amd64
PACKAGES = deb rpm
DIST    = dist
NFPM_VERSION = v2.48.0
NFPM    = bin/nfpm-$(NFPM_VERSION)/nfpm
BIOME_VERSION = 2.4.10
BIOME   ?= bin/biome-$(BIOME_VERSION)/bin/biome
PREFIX  ?= $(if $(DESTDIR)$(filter 0,$(shell id -u)),/usr/local,$(HOME)/.local)
TAGS    = e2e,mutants,bench
INPUTS  ?= 20000
SEEDS   ?= 200
FIRST   ?= 0
RUN     ?= .
BESIDE  ?= 5
ROUNDS  ?= 1
SIMULATED = ./node/clustertest ./node/leader ./node/leader/plan ./node/files/storage ./node/leader/timetable ./node/worker
# Many tests wait for processes, so twice as many as there are CPUs run at a time.
AT_ONCE ?= $(shell echo $$((2 * $$(getconf _NPROCESSORS_ONLN))))
HALF_THE_CPUS = $(shell n=$$(nproc); echo $$((n > 1 ? n / 2 : 1)))
export CGO_ENABLED ?= 0
# The program needs this flag. All targets get it, so that they share what was compiled.
export GOFLAGS += -trimpath
# Compilers and simulations spend less time collecting garbage, and take more memory.
build dist cross lint test test-slow test-all race-short race-packages sim fuzz mutants: export GOGC ?= 400

.PHONY: help
help:
	@awk -F':.*## ' '/^##@ /{printf "%s%s\n", gap, substr($$0, 5); gap = "\n"} /^[a-z0-9-]+:.*## /{printf "  make %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

##@ Every day
.PHONY: build test lint format install clean

build: ## bin/lanjobs for this machine, static
	$(GO) build $(GOFLAGS_BUILD) -o bin/ .

test: ## go test ./...: every package, with few seeds; needs no root and no other program
	$(GO) test ./...

lint: lint-native vet-cross ## gofmt, vet and staticcheck, with all tags; vet also for macOS and Windows

# The templates are left out, because Biome does not know their syntax.
FORMAT_WEB = "$(BIOME)" format --indent-style=space --line-width=140 --javascript-formatter-quote-style=single --bracket-spacing=false node/web/static

format: $(filter bin/biome-%,$(BIOME)) ## format the Go files, and the dashboard's CSS and JavaScript (needs micromamba, or BIOME=PROGRAM)
	"$$($(GO) env GOROOT)/bin/gofmt" -w .
	$(FORMAT_WEB) --write

# sudo often has a PATH without Go. Then "make build && sudo make install" installs what was built.
install: $(if $(shell command -v $(GO) 2>/dev/null),build) ## the program, its manual page and completions (PREFIX=~/.local; for root /usr/local)
	@sh cli/packaging/install.sh install "$(PREFIX)" "$(DESTDIR)"

clean: ## remove what was built
	rm -rf bin dist

##@ Slower tests
.PHONY: test-slow test-all race-short race race-packages race-clusters race-hundred sim fuzz mutants

GO_TEST = $(GO) test -vet=off -p $(AT_ONCE) -parallel $(AT_ONCE) -timeout 30m

test-slow: ## the same with more seeds, and the tests that are slow or need the real clock, root or other programs
	LANJOBS_TESTS=slow $(GO_TEST) ./...

# With the seed 0, the property tests choose a random one.
test-all race-packages: export RAPID_SEED ?= 0
test-all race-packages race-clusters: export LANJOBS_TESTS = long
test-all: ## the same, and the tests that play hours or months of virtual time
	$(GO_TEST) ./...

# Otherwise each process that a test starts sleeps for a second before it exits.
race-short race-packages race-clusters race-hundred: export GORACE = atexit_sleep_ms=0
RACE_TEST = CGO_ENABLED=1 $(GO) test -vet=off -race -timeout $(RACE_LIMIT)
RACE_LIMIT = 3h
# A test that hangs must print its stacks before CI runs out of time.
race-short: RACE_LIMIT = 20m

# The second command adds the slow tests in which the most goroutines meet.
race-short: export LANJOBS_SEEDS = 2
race-short: ## the tier medium with the race detector, in the packages that have goroutines (needs a C compiler)
	packages=$$(sh .ci/concurrent.sh) && LANJOBS_TESTS=medium $(RACE_TEST) $$packages
	$(RACE_TEST) -run 'StormsLose|AnyOrder|ConcurrentReads|ConcurrentAttempts' ./node/clustertest ./node/api ./task/runner

# One after the other, also with -j: together they need too much memory.
race: ## make test-all with the race detector (needs a C compiler)
	$(MAKE) race-packages
	$(MAKE) race-clusters
	$(MAKE) race-hundred

race-packages:
	GOGC=100 $(RACE_TEST) $$($(GO) list ./... | grep -v '/node/clustertest$$')

# With GOGC=400 this needs more than 22 GB.
race-clusters:
	GOGC=100 $(RACE_TEST) -skip '^TestHundredMachines$$' ./node/clustertest

# The detector multiplies the memory of the largest heap, so this test runs alone and collects its garbage early.
race-hundred:
	GOGC=50 $(RACE_TEST) -run '^TestHundredMachines$$' ./node/clustertest

sim: ## many more seeds of the clusters in virtual time (SEEDS=200 FIRST=0)
	LANJOBS_SEEDS=$(SEEDS) LANJOBS_FIRST_SEED=$(FIRST) $(GO) test -vet=off $(SIMULATED) -timeout 2h -run '$(RUN)'

fuzz: ## every fuzz target for so many inputs (INPUTS=20000)
	bash .ci/fuzz.sh $(INPUTS)

mutants: ## break laws on purpose: a test must notice
	$(GO) test -vet=off -tags mutants ./cli/tests/mutants -run TestMutantsAreCaught -count=1 -timeout 3h -v

##@ Tests with real processes
.PHONY: e2e chaos chaos-mutants interruptions combinations real-programs arm vm vm-all blender

e2e: ## real processes and, as root, network namespaces
	LANJOBS_TESTS=long $(GO) test -tags e2e ./cli ./cli/tests/... -timeout 2h -parallel 6 -skip 'AtDefaultTempo$$'
	$(GO) test -tags e2e ./cli/tests/e2e -timeout 40m -parallel 1 -run 'AtDefaultTempo$$'

# With -C, go test prints the line of each seed at once.
chaos: SEEDS = 1
chaos: BESIDE = $(HALF_THE_CPUS)
chaos: ## seeded faults on real nodes, as root (SEEDS=1 FIRST=0; two seeds at a time: BESIDE=2)
	LANJOBS_CHAOS=1 LANJOBS_SEEDS=$(SEEDS) LANJOBS_FIRST_SEED=$(FIRST) $(GO) test -C cli/tests/chaos -vet=off -tags e2e -run '^TestChaos$$' -parallel $(BESIDE) -timeout 0

chaos-mutants: ## break the program on purpose: make chaos must notice (BESIDE=5 at a time)
	LANJOBS_CHAOS=1 $(GO) test -vet=off -tags e2e,mutants ./cli/tests/chaos -run TestChaosFindsMutants -parallel $(BESIDE) -count=1 -timeout 1h -v

interruptions: SEEDS = 12
interruptions: BESIDE = 8
interruptions: ## a job undisturbed and interrupted, byte by byte, as root (SEEDS=12 FIRST=0, and BESIDE=8 at a time; some jobs: ONLY=unaware; another lanjobs: PROGRAM=FILE)
	LANJOBS_INTERRUPTIONS=1 LANJOBS_ONLY=$(ONLY) LANJOBS_SEEDS=$(SEEDS) LANJOBS_FIRST_SEED=$(FIRST) LANJOBS_PROGRAM="$(abspath $(PROGRAM))" \
		$(GO) test -C cli/tests/interruptions -vet=off -tags e2e -run '^TestInterruptions$$' -parallel $(BESIDE) -timeout 0

combinations: SEEDS =
combinations: BESIDE = 8
combinations: ## each kind of job against each action of a user (a sample: SEEDS=60 FIRST=0; some cells: CELLS=sync:fail+rerun; BESIDE=8 at a time; another lanjobs: PROGRAM=FILE)
	LANJOBS_COMBINATIONS=1 LANJOBS_CELLS='$(CELLS)' LANJOBS_SEEDS=$(SEEDS) LANJOBS_FIRST_SEED=$(FIRST) LANJOBS_PROGRAM="$(abspath $(PROGRAM))" \
		$(GO) test -C cli/tests/combinations -vet=off -tags e2e -run '^TestCombinations$$' -parallel $(BESIDE) -timeout 0

real-programs: ## GROMACS and POV-Ray through a drain, a pulled cable and a power cut, as root (needs gromacs and povray)
	LANJOBS_INTERRUPTIONS=1 $(GO) test -C cli/tests/interruptions -vet=off -tags e2e -run '^TestRealPrograms$$' -timeout 0

arm: ## the ARM programs under qemu-user: the stored histories, and a cluster (Linux 6.7 or later)
	GOARCH=arm $(GO) test -vet=off -exec qemu-arm-static ./fsm -run SameState
	GOARCH=arm64 $(GO) test -vet=off -exec qemu-aarch64-static ./fsm -run SameState
	$(GO) test -vet=off -tags e2e ./cli/tests/e2e -run TestARM -count=1 -timeout 40m -v

# Each machine gets two CPUs, which it shares with the other nodes of its cluster.
vm: BESIDE = $(HALF_THE_CPUS)
vm: ## real Debian machines under qemu, as root; each step on one system (some steps: RUN=sleep/; each way of going away ten times: ROUNDS=10; two at a time: BESIDE=2)
	LANJOBS_VM='$(RUN)' LANJOBS_VM_ALL=$(EVERY_SYSTEM) LANJOBS_ROUNDS=$(ROUNDS) $(GO) test -C cli/tests/vm -vet=off -tags e2e -run '^TestVM$$' -parallel $(BESIDE) -timeout 0 -v

vm-all: EVERY_SYSTEM = 1
vm-all: vm ## the same, with each step on all four systems; for a machine with KVM (some of it: RUN=debian12/.*/sleep/)

blender: ## the recipe blender beside a direct render (needs Debian's blender and ffmpeg)
	LANJOBS_BLENDER=1 $(GO) test -vet=off -tags e2e ./cli/tests/e2e -run '^TestBlender' -count=1 -timeout 30m -v

##@ Release
.PHONY: release-check freeze cross dist uninstall

release-check: ## what is too slow for every change, as root; leaves out the steps that have passed with the same inputs (again: STEPS='arm sleep')
	bash .ci/release.sh $(STEPS)

freeze: ## keep the data and the names of each new release in testdata/compat/releases.txt
	LANJOBS_CAPTURE=1 $(GO) test -tags e2e ./cli/tests/compat -run TestCapture -count=1
	$(GO) test ./fsm -run 'SameState|NewFields' -update

cross: ## build for every supported system
	@for t in $(TARGETS); do echo "  $$t"; GOOS=$${t%/*} GOARCH=$${t#*/} $(GO) build -o /dev/null . || exit 1; done

dist: build $(if $(and $(PACKAGES),$(filter linux/%,$(TARGETS))),$(NFPM)) ## dist/: archives, packages and checksums (TARGETS=linux/amd64 PACKAGES=deb)
	@programs=$$(mktemp -d) && trap 'rm -rf "$$programs"' EXIT && set -- && \
	for t in $(sort $(TARGETS)); do \
		echo "  $$t"; GOOS=$${t%/*} GOARCH=$${t#*/} $(GO) build $(GOFLAGS_BUILD) -o "$$programs/$$t/" . || exit 1; \
		set -- "$$@" "$$programs/$$t"/*; \
	done && \
	$(GO) run ./cli/packaging -version "$(VERSION)" -native bin/lanjobs -packages "$(PACKAGES)" -nfpm "$(NFPM)" -go "$(GO)" -out "$(DIST)" "$$@"

uninstall: ## remove what make install has put into PREFIX
	@sh cli/packaging/install.sh uninstall "$(PREFIX)" "$(DESTDIR)"

# The targets above use these.
.PHONY: lint-native vet-cross lint-web

lint-native:
	@files=$$("$$($(GO) env GOROOT)/bin/gofmt" -l .) && test -z "$$files" || { echo "not formatted: $$files" >&2; exit 1; }
	$(GO) vet -tags $(TAGS) ./...
	$(GO) tool staticcheck -tags $(TAGS) ./...

# The check scannererr is newer than this Go's vet.
vet-cross:
	$(GO) run -exec 'env GOOS=darwin' ./cli/tests/crossvet -scannererr=false ./...
	$(GO) run -exec 'env GOOS=windows' ./cli/tests/crossvet -scannererr=false ./...

lint-web: $(filter bin/biome-%,$(BIOME))
	@$(FORMAT_WEB) || { echo "not formatted. Type: make format" >&2; exit 1; }

# Another version may format differently.
bin/biome-$(BIOME_VERSION)/bin/biome:
	micromamba create -q -y -p "$(CURDIR)/bin/biome-$(BIOME_VERSION)" -c conda-forge biome=$(BIOME_VERSION)

# Installed with a version, so that its modules stay out of go.mod.
bin/nfpm-$(NFPM_VERSION)/nfpm:
	GOBIN="$(CURDIR)/$(@D)" $(GO) install github.com/goreleaser/nfpm/v2/cmd/nfpm@$(NFPM_VERSION)

include cli/tests/bench/bench.mk
