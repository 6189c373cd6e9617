name: cancelled
placement: {require: [gpu=true]}
run: echo never
