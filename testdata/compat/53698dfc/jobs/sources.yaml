# Counts and hashes every Go source file of the installed toolchain: real work in four stages.
#   init     finds the files
#   count    8 tasks of 10 parts; each part is registered as an output, and a checkpoint says how many are done
#   merge    adds up what was registered
#   report   prints the sums
# Kill the machine that works on a task: another one goes on at the part after the last checkpoint.
version: 1
name: sources
env:
  PARTS: "10"
timeout: 10m
stages:
  - name: init
    run: |
      root=$(go env GOROOT)/src
      test -d "$root" || { echo "no Go toolchain on this machine" >&2; exit 69; }
      echo "root=$root" >> "$LANJOBS_OUTPUT"
      echo "files=$(find -H "$root" -name '*.go' -type f | wc -l | tr -d ' ')" >> "$LANJOBS_OUTPUT"    # -H: on Debian, src is a link
  - name: count
    shards: 8
    retry: {attempts: 5, initial: 1s}
    checkpoint_files: []                                         # its files are scratch, so a checkpoint needs none
    results: []                                                  # and nobody needs them afterwards
    run: |
      root=$(lanjobs task input init.root)
      total=$(lanjobs task input init.files)
      list=$LANJOBS_DIR/list
      sum=sha256sum
      command -v sha256sum > /dev/null || sum='shasum -a 256'    # older macOS has only shasum
      find -H "$root" -name '*.go' -type f | LC_ALL=C sort > "$list"
      test "$(wc -l < "$list")" -eq "$total" || { echo "this machine has another toolchain" >&2; exit 69; }

      part=$(cat "$LANJOBS_CHECKPOINT" 2>/dev/null || echo 0)    # parts finished by earlier attempts
      if [ "$part" -eq 0 ]; then
        echo "counting the lines of about $((total / LANJOBS_SHARDS)) Go source files"
      else
        echo "continuing from a checkpoint: $part of $PARTS parts are done"
      fi
      while [ "$part" -lt "$PARTS" ]; do
        mine=$((LANJOBS_SHARD * PARTS + part))
        out=$LANJOBS_DIR/part.$part                              # lanjobs removes this folder, on each machine
        awk -v n=$((LANJOBS_SHARDS * PARTS)) -v k="$mine" 'NR % n == k' "$list" | tr '\n' '\0' > "$LANJOBS_DIR/mine"
        xargs -0 $sum < "$LANJOBS_DIR/mine" > "$out"
        counts=$(xargs -0 cat < "$LANJOBS_DIR/mine" | wc -l -w)
        # files, lines, words, hash of the hashes: registered under the lease, or refused
        lanjobs task output "part$part" "$(wc -l < "$out") $counts $($sum < "$out" | cut -d' ' -f1)"
        part=$((part + 1))
        echo "$part" | lanjobs task checkpoint
        lanjobs task progress "$part/$PARTS"
      done
  - name: merge
    results: []
    run: |
      lanjobs task inputs count > "$LANJOBS_DIR/all"             # shard, name, value
      awk -F'\t' '{ split($3, v, " "); f += v[1]; l += v[2]; w += v[3] } END { print f, l, w }' "$LANJOBS_DIR/all" > "$LANJOBS_DIR/sum"
      read -r files lines words < "$LANJOBS_DIR/sum"
      test "$files" -eq "$(lanjobs task input init.files)"
      printf 'files=%s\nlines=%s\nwords=%s\n' "$files" "$lines" "$words" >> "$LANJOBS_OUTPUT"
  - name: report
    run: |
      files=$(lanjobs task input merge.files)
      lines=$(lanjobs task input merge.lines)
      words=$(lanjobs task input merge.words)
      echo "The source code of Go has $files files, $lines lines and $words words."
