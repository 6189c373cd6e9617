# The task protocol in Python's standard library.
name: checkpoint-python
shards: 2
shell: python3
run: |
  import http.client, json, os, socket
  class Task(http.client.HTTPConnection):
      def connect(self):
          self.sock = socket.socket(socket.AF_UNIX)
          self.sock.connect(os.environ["LANJOBS_SOCKET"])
  def call(method, path, body=None):
      c = Task("task")
      c.request(method, "/v1/" + path, body)
      r = c.getresponse()
      data = r.read()
      if r.status == 409:
          raise SystemExit(7)          # the lease is lost: another execution may own this shard
      if r.status >= 400:
          raise SystemExit(f"{method} {path}: {r.status} {data!r}")
      return data
  n = int(call("GET", "checkpoint") or 0)
  while n < 5:
      n += 1
      call("PUT", "checkpoint", str(n))
  call("PUT", "outputs/steps", str(n))
  print("lease", json.loads(call("GET", "lease"))["valid"], "steps", n)
