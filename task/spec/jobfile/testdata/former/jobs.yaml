name: window
# why it is so long
idempotency_window: 20d # days
run: a
---
{"name": "json", "idempotency_window": "1d", "jobs": {"b": {"run": "b", "retry": {"permanent_on": [3]}}, "1": {"run": "a"}}}
---
name: run-once
schedule: {every: 1d, "misfire": 'run_once', misfire_grace: 6h, run_all_max: 5}
run: a
---
name: run-all
schedule:
  every: 1d
  misfire: run_all
  run_all_max: 5
run: a
---
name: max-beside-todays-key
schedule: {every: 1d, missed: all, run_all_max: 7, wake: []}
run: a
---
name: max-alone
schedule: {every: 1d, run_all_max: 5}
run: a
---
name: codes
retry: {attempts: 2, permanent_on: [3, 2], elsewhere_on: }
run: a
---
name: inherited-codes
retry: {elsewhere_on: [69, 77, 126, 127, 4]}
stages:
  - {name: own, run: a, retry: {permanent_on: [4, 5]}}
  - {name: none, run: a}
  - {name: defaults, run: a, retry: {elsewhere_on: [69, 77, 126, 127]}}
---
name: codes-of-one-stage
stages:
  - {name: former, run: a, retry: {permanent_on: [3]}}
  - {name: today, run: a, exit_codes: {1: ok}}
---
name: graph
jobs:
  # the last one
  c: {run: c, needs: [b], when: always}
  a:
    run: |
      # no comment
      a
    results: []
  b: {run: b}
  d: {run: d, needs: }
---
name: anchors
x-base: &base
  run: a
  retry: &retry {permanent_on: [3]}
x-top: &top {idempotency_window: 2d}
<<: *top
jobs:
  a: *base
  b: {<<: *base, timeout: 1h}
  c: {run: c, retry: {<<: *retry, elsewhere_on: [9]}}
---
name: wake-alone
schedule: {cron: "0 2 * * *", wake: [nas, pc]}
placement: {require: [node=nas]}
env: {A: b}
timeout: 2h
shell: bash
setup: pip install -r requirements.txt
setup_files: [requirements.txt]
files: [requirements.txt, "{}.txt"]
shards: {items: [a, b]}
results: [out/]
run: a
---
name: wake-and-listing
schedule: {every: 1d, wake: [nas]}
workdir: /nas
missing_workdir: elsewhere
shards: {files: ["*.mov"]}
command: [a]
---
name: wake-and-inheritance
params: {machine: {default: nas}}
schedule: {every: 1d, wake: ["${LANJOBS_PARAM_MACHINE}"]}
env: {A: top, B: "${A}"}
shell: bash
image: python:3.13
image_args: [--shm-size, 2g]
resources: {cpu: 2, gpu: 1}
lease: {ttl: 1m}
exit_codes: {1: ok}
checkpoint_files: [state]
checkpoint_every: 10m
stages:
  - {name: late, run: a, needs: [wake], env: , resources: }
  - name: wake
    needs: []
    command: [a]
    image: ""
    env: {C: "${B}", A: own}
    resources: {gpu_memory: 6Gi}
    exit_codes: {2: ok}
    checkpoint_files: []
  - {name: next, run: a, lease: {heartbeat: 5s}}
---
name: all-eight
idempotency_window: 2d
schedule: {cron: "0 2 * * *", misfire: run_all, misfire_grace: 6h, run_all_max: 5, wake: [nas]}
retry: {attempts: 2, permanent_on: [3], elsewhere_on: [4]}
jobs:
  a: {run: echo a}
  b: {run: echo b, retry: {initial: 1s}}
