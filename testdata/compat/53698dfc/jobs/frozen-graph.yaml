name: graph
placement: {require: [node=mini]}
stages:
  - {name: a, run: echo a}
  - {name: b, needs: [], run: echo b}
  - {name: c, needs: [a, b], run: echo c}
