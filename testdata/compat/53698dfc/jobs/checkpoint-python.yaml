# Checkpoints from Python. With check=True, the task ends if it has lost its lease.
name: checkpoint-python
shards: 2
shell: python3
run: |
  import os, subprocess
  saved = os.environ["LANJOBS_CHECKPOINT"]
  n = int(open(saved).read()) if os.path.exists(saved) else 0
  while n < 5:
      n += 1
      subprocess.run(["lanjobs", "task", "checkpoint"], input=str(n), text=True, check=True)
  subprocess.run(["lanjobs", "task", "output", "steps", str(n)], check=True)
  print("steps", n)
