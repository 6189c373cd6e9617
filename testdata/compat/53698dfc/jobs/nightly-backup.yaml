# A dated archive of one directory each night, the newest seven kept.
#   lanjobs submit nightly-backup.yaml           makes the schedule, or changes it
#   lanjobs schedule show nightly-backup         when it fires next
#   lanjobs schedule trigger nightly-backup      once, now
name: nightly-backup
schedule:
  cron: "0 3 * * *"
  timezone: Europe/Berlin
  overlap: skip            # last night's still runs: start no second one
  missed: once             # nobody was on at 03:00: one run when somebody is back …
  missed_within: 6h        # … but not after 09:00
env: {SOURCE: /srv/data, TARGET: /srv/backup}
placement: {paths: [/srv], programs: [tar, gzip]}    # any machine that has these; for one machine add require: [node=NAME]
timeout: 4h
stall_timeout: 30m
run: |
  day=${LANJOBS_SCHEDULED_FOR%%T*}             # the planned day, not that of the clock: a late run has the right name
  day=${day:-$(date -u +%F)}                   # lanjobs run has no planned day
  mkdir -p "$TARGET"
  part=$TARGET/$day.tar.gz.f$LANJOBS_FENCE     # the fence is part of the file name
  tar -C "$SOURCE" -cvzf "$part" .
  lanjobs task lease --need 10s > /dev/null    # still the one that may write
  mv "$part" "$TARGET/$day.tar.gz"
  rm -f "$TARGET"/*.tar.gz.f*                  # what interrupted attempts have left
  ls -1 "$TARGET" | grep '^....-..-..\.tar\.gz$' | sort -r | tail -n +8 | while read -r old; do rm -- "$TARGET/$old"; done
  echo "archive=$TARGET/$day.tar.gz" >> "$LANJOBS_OUTPUT"
