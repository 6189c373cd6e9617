package crontab

import (
	"strings"
	"testing"

	"lanjobs/task/text/names"
)

func TestNames(t *testing.T) {
	for script, want := range map[string]string{
		"$HOME/bin/Daily_Job.sh /srv >> /var/log/x 2>&1":      "daily-job-nas",
		"/usr/bin/certbot renew --quiet":                      "certbot-renew-nas",
		"rsync -a ~/Documents/ /mnt/backup":                   "rsync-documents-nas",
		"cd /srv/app && A=1 nice -n 19 python3 report.py":     "report-nas",
		"flock -n /tmp/a.lock timeout 5m /opt/sync-mail":      "sync-mail-nas",
		"test -x /bin/a || sh -c 'restic backup /tank'":       "restic-backup-nas",
		"curl -fsS https://hc-ping.com/secret -u anna:sesame": "curl-nas",
		"./備份": "cron-nas",
	} {
		if got := newName(script, "nas", nil); got != want {
			t.Errorf("%s is named %s, not %s", script, got, want)
		}
	}
	taken := map[string]bool{}
	for range 12 {
		name := newName(strings.Repeat("long-", 20), strings.Repeat("m", 63), taken)
		if taken[name] || !names.Valid(name) {
			t.Fatalf("the name %q is taken or invalid", name)
		}
		taken[name] = true
	}
}
