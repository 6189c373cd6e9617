# The task protocol in Go's standard library.
name: checkpoint-go
files: [checkpoint.go.txt]
checkpoint_files: []    # the script makes its copy again
run: |
  cp checkpoint.go.txt checkpoint.go
  go run checkpoint.go
