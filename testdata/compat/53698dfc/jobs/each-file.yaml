# One task per file, here for the job files beside this one; then one stage that reads what all of them registered.
name: each-file
stages:
  - name: count
    shards: {files: ["*.yaml"]}    # each machine gets the files of its own tasks
    run: |
      lines=$(wc -l < "$LANJOBS_ITEM" | tr -d ' ')
      lanjobs task output lines "$lines"
      echo "$LANJOBS_ITEM_STEM done"
  - name: sum
    run: lanjobs task inputs count | awk -F'\t' '{ n += $3 } END { print n " lines in " NR " files" }'
