name: everyone
broadcast: true
run: echo "$LANJOBS_NODE"
