# The task protocol in plain sh with curl: no helper, no SDK.
name: checkpoint-sh
run: |
  api() { p=$1; shift; curl -fsS --unix-socket "$LANJOBS_SOCKET" "http://task/v1/$p" "$@"; }
  n=$(api checkpoint); n=${n:-0}
  while [ "$n" -lt 5 ]; do
    n=$((n + 1))
    printf %s "$n" | api checkpoint -T - > /dev/null
    api progress -d "done=$n&total=5"
  done
  printf '%s' "five steps" | api outputs/result -T - > /dev/null
  api lease
  echo "done at $n"
