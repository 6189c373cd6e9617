name: failed
shards: 3
placement: {require: [node=mini]}
retry: {attempts: 2, initial: 0}
exit_codes: {3: fail, 4: elsewhere}
run: echo broken >&2; exit $((LANJOBS_SHARD * 3 % 5))
