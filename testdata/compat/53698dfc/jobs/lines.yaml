# One task per line of a file. The list is read once, at submit, on the submitting machine.
# Because of shard_key, nobody gets a second letter within 20 days, whatever MONTH is. A month later:
#   lanjobs run lines.yaml --set env.MONTH=2026-12
name: letters
env: {MONTH: 2026-11}
shards: {lines: customers.txt}
shard_key: "${LANJOBS_JOB_NAME}-${LANJOBS_ITEM}"
key_window: 20d
parallelism: 2
success: {at_least: 95%}
retry: {attempts: 4, initial: 1m, max: 1h}
run: echo "dear $LANJOBS_ITEM, this is your letter of $MONTH ($((LANJOBS_SHARD + 1)) of $LANJOBS_SHARDS)"
