# The job of the README that survives a lost machine. It counts to six, and saves a checkpoint after each step.
name: count
placement: {prefer: [node=pc]}
lease: {ttl: 10s}              # give up on a silent machine after 10 s; the default is 5 minutes
run: |
  n=$(cat "$LANJOBS_CHECKPOINT" 2>/dev/null || echo 0)
  while [ "$n" -lt 6 ]; do
    sleep 3; n=$((n + 1))
    echo "step $n on $LANJOBS_NODE"
    echo "$n" | lanjobs task checkpoint
  done
