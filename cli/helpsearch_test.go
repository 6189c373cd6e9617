package cli

import (
	"regexp"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/system/systemtest/tier"
)

func TestHelpFindsWhatUsersSearchFor(t *testing.T) {
	tier.Slow(t)
	con := newConsole(t)
	for query, want := range map[string]string{
		"cron":            "lanjobs help schedules",
		"daylight saving": "lanjobs help schedules",
		"video":           "lanjobs run video --help",
		"transcoding":     "lanjobs recipe ls --help",
		"GPUs":            "lanjobs help job.yaml",
		"email":           "lanjobs alerts channel add --help",
		"troubleshooting": "lanjobs doctor --help",
		"docker":          "lanjobs help job.yaml",
		"restore":         "lanjobs backup restore --help",
		"watch folder":    "lanjobs help watch",
		"grid":            "lanjobs help sweep",
		"disk space":      "lanjobs help disk",
		"remove data":     "lanjobs help uninstall",
		"dashboard":       "lanjobs ui --help",
		"make":            "lanjobs help other-tools",
		"snakemake":       "lanjobs help other-tools",
		"slurm":           "lanjobs help other-tools",
		"rename":          "lanjobs leave --help",
		"IPv6":            "lanjobs join --help",
	} {
		con.expect(exit.Done, strings.Fields("help "+query)...)
		if _, list, _ := strings.Cut(con.out.String(), "\n"); !strings.HasPrefix(list, "  "+want) {
			t.Errorf("help %s does not begin with %q:\n%s", query, want, list)
		}
	}
	for _, query := range []string{"cron nonsense", "a(*", "\xff"} {
		con.expect(exit.BadUsage, "help", query)
	}
}

func TestHelpLeadsToTheLineToType(t *testing.T) {
	con := newConsole(t)
	for query, line := range map[string]string{
		"crontab":   "crontab -l | lanjobs schedule import -",
		"watch":     "lanjobs run --schedule 5m --sync",
		"sweep":     "lanjobs run --sync --csv",
		"disk":      "lanjobs rm --older-than",
		"slurm":     "lanjobs run --here --set env.SLURM_ARRAY_TASK_ID=3",
		"colsep":    "--colsep TEXT",
		"uninstall": "sudo lanjobs service uninstall",
	} {
		con.expect(exit.Done, "help", query)
		con.wants("stdout", con.out.String(), "  "+line)
	}
	con.expect(exit.BadUsage, "uninstall")
	con.wants("stderr", con.err.String(), "lanjobs help uninstall")
}

// A user has items, and a task runs one. The words shard and dead stay where they are typed, as in --shards, shard_key or --dead.
func TestHelpSaysTaskAndFailed(t *testing.T) {
	typed := regexp.MustCompile(`--(shards|dead)|shards(:|\.\w)|except shards,|files or shards`)
	inProse := regexp.MustCompile(`\b([Ss]hards?|[Dd]ead)\b`)
	for _, p := range append(helpPages(), helpPage{command: "lanjobs help", text: helpOn(Tree(), "lanjobs")}) {
		text := typed.ReplaceAllString(strings.Join(strings.Fields(p.text), " "), "")
		if found := inProse.FindString(text); found != "" {
			t.Errorf("%s says %q; write task, item or failed", p.command, found)
		}
	}
}

// Help that uses another word than its reader cannot be searched.
func TestHelpUsesTheWordsOfTheField(t *testing.T) {
	allowed := strings.NewReplacer("network card", "", "-tune film", "")
	pages := append(helpPages(), helpPage{command: "lanjobs help", text: helpOn(Tree(), "lanjobs")})
	for banned, instead := range map[string]string{
		"films?": "video", "pictures?": "image or video stream", "sound": "audio", "processors?": "CPU", "cards?": "GPU",
		"mend(s|ed)?|cures?": "fix", "for good": "permanently", "in hand": "current", "mails?": "email",
		"lengths? of time": "duration", "anew": "again", "summer time": "daylight saving time",
	} {
		word := regexp.MustCompile(`(?i)\b(` + banned + `)\b`)
		for _, p := range pages {
			if found := word.FindString(allowed.Replace(strings.Join(strings.Fields(p.text), " "))); found != "" {
				t.Errorf("%s says %q; write %s", p.command, found, instead)
			}
		}
	}
}
