# Loads a model once for up to 50 items. Each item's answer becomes a line of the output "label".
name: batch-python
shards: {items: [cat, dog, owl, eel, fox], size: 50}
shell: python3
run: |
  import subprocess

  def items():
      while (answer := subprocess.run(["lanjobs", "task", "next"], stdout=subprocess.PIPE, text=True)).returncode == 0:
          yield answer.stdout.removesuffix("\n")

  model = str.upper  # the slow part
  for item in items():
      print(item, "is", model(item))
      subprocess.run(["lanjobs", "task", "output", "label", model(item)], check=True)
