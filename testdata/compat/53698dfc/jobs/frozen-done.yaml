name: done
labels: {team: video}
idempotency_key: once
key_window: 20d
placement: {require: [node=mini]}
stages:
  - name: first
    shards: {items: [north, south]}
    shard_key: 'done-${LANJOBS_ITEM}'
    results: ['*.txt']
    run: echo "working on $LANJOBS_ITEM"; echo "$LANJOBS_ITEM" > "$LANJOBS_ITEM.txt"; lanjobs task output parts "$LANJOBS_ITEM"
  - name: second
    shards: {from: first.parts}
    run: echo "$LANJOBS_ITEM"
  - name: count
    shards: {range: 0-99, size: 50}
    run: lanjobs task range
  - name: alarm
    when: failure
    run: echo failed
