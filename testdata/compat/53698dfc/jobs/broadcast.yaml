# Once on every Linux machine and Mac of the cluster, those included that are asleep now: they have an hour to come back.
name: inventory
deadline: 1h
stages:
  - name: look
    broadcast: true
    placement: {require: ["os in (linux, darwin)"]}
    resources: {cpu: 0.1}
    success: {at_least: any}       # the report is made of those that answered
    run: lanjobs task output machine "$LANJOBS_NODE $(uname -sm) $(df -Pk / | awk 'NR == 2 { print $5 }') of / used"
  - name: report
    run: lanjobs task inputs look | cut -f3
