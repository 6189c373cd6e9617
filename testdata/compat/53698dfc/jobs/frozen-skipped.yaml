name: skipped
shards: {items: [north]}
shard_key: 'done-${LANJOBS_ITEM}'
run: exit 64
