# Estimates pi with a Python that no machine has installed. Each needs only docker or podman.
name: image
image: python:3.13-slim
shards: 8
resources: {cpu: 1, memory: 256Mi}
results: ["pi-*.txt"]
shell: python3
run: |
  import math, os, random

  shard, throws = os.environ["LANJOBS_SHARD"], 1_000_000
  hits = sum(math.hypot(random.random(), random.random()) < 1 for _ in range(throws))
  with open(f"pi-{shard}.txt", "w") as result:
      print(4 * hits / throws, file=result)
