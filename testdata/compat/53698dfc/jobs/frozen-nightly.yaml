name: nightly
schedule: {cron: '0 3 * * *', timezone: Europe/Berlin, missed: all, missed_within: 6h}
placement: {require: [node=mini]}
run: echo tonight
