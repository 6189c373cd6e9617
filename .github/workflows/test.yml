# .ci/README.md#github-actions describes these jobs.
name: test

on:
  push:
    branches: [main]
    tags: ["v[0-9]*"]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    name: .ci/run ${{ matrix.steps }}
    strategy:
      fail-fast: false
      matrix:
        steps: [lint vet-cross, race-short, sim, vulnerabilities]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # some tests read earlier releases
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache: false # root has a cache of its own
      - run: sudo env "PATH=$PATH" bash .ci/run ${{ matrix.steps }}

  readme:
    name: README (${{ matrix.os }})
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
      - if: runner.os != 'Windows'
        run: make build && bin/lanjobs run testdata/jobs/sources.yaml
      - if: runner.os != 'Windows'
        run: make test && make test-slow
      - if: runner.os == 'Windows'
        run: go run . run testdata/jobs/sources-windows.yaml
      - if: runner.os == 'Windows'
        run: go test ./...
      - if: runner.os == 'Windows'
        run: go test -timeout 30m ./...
        env:
          LANJOBS_TESTS: long

  # Each step has one command, because PowerShell would go on after a program has failed.
  node:
    name: doctor and video (${{ matrix.os }})
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache: false # this job ends first, and would save a cache without the tests
      - if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install -y --no-install-recommends ffmpeg
      - if: runner.os == 'macOS'
        run: brew install ffmpeg
      - if: runner.os == 'Windows'
        run: choco install ffmpeg --yes --no-progress
      - run: go build -o bin/ .
      - run: ./bin/lanjobs init --listen 127.0.0.1
      - run: ./bin/lanjobs doctor --test
      - run: ffmpeg -nostdin -v error -f lavfi -i testsrc2 -f lavfi -i sine -t 3 tiny.mp4
      - run: ./bin/lanjobs run video tiny.mp4 --timeout 5m
      - run: ffprobe -hide_banner tiny-small.mp4
      - if: failure()
        run: ./bin/lanjobs doctor
      - if: ${{ !cancelled() }}
        run: ./bin/lanjobs stop

  dist:
    name: release files
    if: github.ref_type == 'tag'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the version comes from git describe
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache: false # a release contains nothing that another run has compiled
      - run: make dist
      - name: The program has the version of the tag
        run: test "v$(bin/lanjobs version -o name)" = "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v6
        with:
          name: lanjobs-${{ github.ref_name }}
          path: dist/
          if-no-files-found: error
