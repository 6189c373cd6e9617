# The task protocol in Go's standard library.
name: checkpoint-go
files: [checkpoint.go.txt]
checkpoint_files: []    # the script makes its copy again
results: []             # and nobody needs that copy
run: |
  cp checkpoint.go.txt checkpoint.go
  go run checkpoint.go
