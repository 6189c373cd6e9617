# The task protocol in Go's standard library.
name: checkpoint-go
files: [checkpoint.go.txt]
run: |
  cp checkpoint.go.txt checkpoint.go
  go run checkpoint.go
