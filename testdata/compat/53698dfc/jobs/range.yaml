# A range of numbers in pieces. The task says how far it is: a machine that has nothing to do is then given the later half of
# what a slow one has not begun.
name: primes
stages:
  - name: count
    shards: {range: 1-120000, size: 30000, weights: [1, 2, 3, 4]}    # the higher, the longer it takes: those first
    run: |
      r=$(lanjobs task range); start=${r% *} end=${r#* }             # end is not included, and may come nearer
      s=$(cat "$LANJOBS_CHECKPOINT" 2>/dev/null || echo "$start 0")  # next number, primes found by earlier attempts
      at=${s% *} found=${s#* }
      while [ "$at" -lt "$end" ]; do
        next=$((at + 2000)); [ "$next" -le "$end" ] || next=$end
        r=$(lanjobs task range --cursor "$next"); end=${r#* }        # everything from next on is not begun
        found=$((found + $(awk -v a="$at" -v b="$next" 'BEGIN {
          for (n = a; n < b; n++) { p = n > 1; for (d = 2; d * d <= n; d++) if (n % d == 0) { p = 0; break }; c += p }
          print c + 0 }')))
        at=$next
        echo "$at $found" | lanjobs task checkpoint
        lanjobs task progress "$((at - start))/$((end - start))"
      done
      lanjobs task output primes "$found"
  - name: sum
    run: |
      n=$(lanjobs task inputs count | awk -F'\t' '{ n += $3 } END { print n }')
      echo "$n primes up to 120000"
      test "$n" -eq 11301
