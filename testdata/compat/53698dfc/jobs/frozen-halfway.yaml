name: halfway
queue: video
priority: 70
placement: {require: [node=mini]}
run: |
  if [ -e "$LANJOBS_CHECKPOINT" ]; then echo "from step $(cat "$LANJOBS_CHECKPOINT"), with shared state $(lanjobs task state get note)"; exit 0; fi
  printf kept | lanjobs task state put note
  echo 7 | lanjobs task checkpoint
  echo saved
  sleep 600
