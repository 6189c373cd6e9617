name: waiting
placement: {require: [gpu=true]}
env: {SECRET: hush}
run: echo never
