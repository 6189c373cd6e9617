# The Makefile includes this file. README.md says what each benchmark measures.

##@ Benchmarks
.PHONY: compare bench bench-readme bench-files bench-small-files bench-rows bench-film bench-pipe bench-clips bench-sync bench-log bench-messages bench-checkpoints bench-checkpoint-every bench-sweep bench-make bench-ps bench-unequal bench-paths bench-cpu bench-survey bench-jobs screenshots

compare bench bench-readme bench-small-files bench-log bench-messages bench-checkpoints bench-checkpoint-every bench-sweep bench-make bench-ps bench-survey bench-jobs: export LANJOBS_BENCH_PROGRAM = $(CURDIR)/bin/lanjobs
compare: build ## lanjobs beside xargs, GNU parallel, gearman and celery (Linux; some rates: ROWS=file,ordered TURNS=9)
	LANJOBS_BENCH_ROWS=$(ROWS) LANJOBS_BENCH_TURNS=$(TURNS) $(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestCompare$$'

bench: build ## a cluster of three, and the ledger alone (Linux; some of it: PARTS=idle,leaders; idle machines beside an older program, as root: PARTS=quiet BEFORE=FILE)
	LANJOBS_BENCH=$(PARTS) LANJOBS_BENCH_BEFORE=$(abspath $(BEFORE)) bash .ci/bench.sh

bench-readme: build ## the README's table, beside ffmpeg, GNU parallel and xargs (as root, on two idle cores; about 12 minutes; less work: SCALE=0.1)
	LANJOBS_BENCH_SCALE=$(SCALE) $(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestReadme$$' -timeout 1h

bench-files: ## file transfers beside rsync, scp and cp (as root; needs rsync, sshd and 20 GB; one part: RUN=small)
	$(GO) test -C cli/tests/bench -vet=off -tags bench -run 'TestFileSpeed/$(RUN)' -timeout 1h

bench-small-files: build ## tasks with small files, and get, beside xargs, cp and GNU parallel (Linux; needs parallel; one part: RUN=each, job or get; fewer files: SCALE=0.1)
	LANJOBS_BENCH_SCALE=$(SCALE) $(GO) test -C cli/tests/bench -vet=off -tags bench -run 'TestSmallFiles/$(RUN)' -timeout 1h

bench-rows: ## a table whose rows name their files, beside --each (as root; needs 9 GB; smaller files: SCALE=0.1)
	LANJOBS_BENCH_SCALE=$(SCALE) $(GO) test -C cli/tests/bench -vet=off -tags bench -run TestRowFiles -timeout 1h

bench-film: ## the recipe film on two machines beside one ffmpeg (as root; about ten minutes; a shorter film: LENGTH=20)
	LANJOBS_FILM_SECONDS=$(LENGTH) $(GO) test -C cli/tests/bench -vet=off -tags bench -run TestFilmSpeed -timeout 1h

bench-pipe: ## run --pipe beside GNU parallel, and its memory (as root; needs 25 GB; one part: RUN=gzip or memory)
	$(GO) test -C cli/tests/bench -vet=off -tags bench -run 'TestPipe/$(RUN)' -timeout 1h

bench-clips: ## a folder of 100 clips on two machines beside a shell loop (as root; about nine minutes; a shorter loop: LOOP=15)
	LANJOBS_LOOP_CLIPS=$(LOOP) $(GO) test -C cli/tests/bench -vet=off -tags bench -run TestClipsSpeed -timeout 1h

bench-sync: ## run --sync with 100,000 files or rows (as root; one part: RUN=unchanged, rows or first)
	$(GO) test -C cli/tests/bench -vet=off -tags bench -run 'TestSync/$(RUN)' -timeout 1h

bench-checkpoints: build ## the cost of checkpoints, beside an earlier program (Linux; needs python3; BEFORE=FILE)
	LANJOBS_BENCH_BEFORE=$(abspath $(BEFORE)) $(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestCheckpoints$$' -timeout 1h

bench-checkpoint-every: build ## the freeze of checkpoint_every beside cp, and its disk use over 1,000 saves (Linux; needs python3; 25 minutes)
	$(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestCheckpointEvery' -timeout 1h

bench-messages: build ## the messages of 2,000 short jobs to a webhook, beside a dead channel (Linux)
	$(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestMessages$$'

bench-log: build ## short tasks and a start with a full Raft log, beside an earlier program (Linux; BEFORE=FILE)
	LANJOBS_BENCH_BEFORE=$(abspath $(BEFORE)) $(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestRaftLog$$' -timeout 1h

bench-sweep: build ## a numpy sweep with and without resources.cpu, beside GNU parallel (Linux; needs parallel and python3-numpy with OpenBLAS)
	$(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestSweep$$'

bench-make: build ## 200 attached steps of make -j8, beside plain make and one list (Linux; with a full history: STORED=10000)
	LANJOBS_BENCH_STORED=$(STORED) $(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestMake$$'

bench-ps: build ## ps -o wide for 500 running tasks on 20 nodes (Linux)
	$(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestPs$$' -timeout 20m

bench-survey: build ## each command, route and page beside its plain way, on a new node and after a month (Linux; needs curl, rsync and zip; some rows: ROWS=logs,page-job; larger inputs: SCALE=10)
	LANJOBS_BENCH_ROWS=$(ROWS) LANJOBS_BENCH_SCALE=$(SCALE) $(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestSurvey$$' -timeout 1h

bench-jobs: build ## the dashboard's list of 10,000 jobs, and its search (Linux; needs curl)
	$(GO) test -C cli/tests/bench -vet=off -tags bench -run '^TestJobList$$'

bench-unequal: ## machines of different speed (as root; needs ffmpeg and parallel; a part: RUN=scenes, film/three or link; less work: SCALE=0.1)
	LANJOBS_BENCH_SCALE=$(SCALE) $(GO) test -C cli/tests/bench -vet=off -tags bench -run 'TestUnequal/$(RUN)' -parallel 5 -timeout 1h

bench-paths: ## two healthy machines beside a third with a bad link (as root; needs python3; 27 minutes; a part: RUN=leader or follower/cut; shorter: SCALE=0.2)
	LANJOBS_BENCH_SCALE=$(SCALE) $(GO) test -C cli/tests/bench -vet=off -tags bench -run 'TestPaths/$(RUN)' -timeout 1h

bench-cpu: ## the CPU test in llvm-mca's models, beside published scores (needs llvm-mca and llvm-objdump of LLVM 22)
	$(GO) test -C node/machine/host -vet=off -tags bench -run TestModelled

screenshots: ## docs/images, from real jobs (as root, on two idle cores; needs chromium and ffmpeg; a shorter video: LENGTH=60)
	LANJOBS_SCREENSHOT_SECONDS=$(LENGTH) $(GO) test -C cli/tests/bench -vet=off -tags bench -run TestScreenshots -timeout 1h
