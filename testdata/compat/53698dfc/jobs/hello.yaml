name: hello
run: echo "hello from $(hostname)"
