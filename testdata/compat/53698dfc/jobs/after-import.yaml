# A report after each successful job named import, from the file that this job has left as its result.
#   lanjobs submit after-import.yaml      makes the schedule
#   lanjobs schedule show report          what it waits for, and its runs
#   lanjobs schedule trigger report       once more, for the latest import
name: report
schedule: {after: import}
run: |
  lanjobs get "$LANJOBS_AFTER_JOB_ID"
  rows=$(wc -l < rows.csv)
  echo "$rows rows from $LANJOBS_AFTER_JOB_ID"
