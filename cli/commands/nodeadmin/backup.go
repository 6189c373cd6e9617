package nodeadmin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/raft/recovery"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
	"lanjobs/transport"
)

func backupGroup() *command.Command {
	passphraseFile := command.Flag{Name: "passphrase-file", Usage: "read the passphrase from `FILE`, or from standard input if it is -"}
	return &command.Command{Name: "backup", Short: "save and restore the state of the cluster", Commands: []*command.Command{
		{Name: "save", Short: "write a backup file, encrypted with a passphrase", Takes: command.TakesNode | command.TakesOutput | command.TakesYes, Run: runBackupSave,
			Long: `A backup contains jobs, schedules with their files, queues, checkpoints, members and the cluster's key. It contains no results,
task output or audit log. If a schedule's file is out of reach, the command writes the rest, and exits with 1.
Any voter or stand-by can make a backup while the cluster keeps working. In a script:
  lanjobs backup save --out /backup/home --passphrase-file /etc/secret --yes -q`,
			Flags: []command.Flag{
				{Name: "out", Usage: "write to `FILE` (default: CLUSTER-TIME.backup)"}, passphraseFile,
				{Name: "no-files", Value: false, Usage: "leave out the large input files of schedules"}}},
		{Name: "show", Operands: "FILE", Min: 1, Max: 1, Short: "show what a backup contains", Takes: command.TakesOutput, Run: runBackupShow,
			Long:  `Without the passphrase (--check or --passphrase-file), it shows only the unencrypted header.`,
			Flags: []command.Flag{passphraseFile, {Name: "check", Value: false, Usage: "ask for the passphrase and check the whole file"}}},
		{Name: "restore", Operands: "FILE", Min: 1, Max: 1, Short: "restore the cluster of a backup on this machine", Takes: command.TakesDataDir | command.TakesOutput | command.TakesDryRun | command.TakesYes,
			Run: runBackupRestore,
			Long: `Use this if no machine of the cluster is left. This machine becomes the only voter of the same cluster, in a new generation.
Former members rejoin by themselves unless they still have a leader. Do not restore while the cluster works: it would stop as
soon as it meets the restored one. To test a backup: "lanjobs backup show FILE --check". See "lanjobs help lost-quorum".

A backup does not know who was removed after it was made. So its tokens become invalid, and clients must log in again unless you
give --keep-clients. Exclude removed machines with --without. The command lists the machines and asks a person first.`,
			Flags: []command.Flag{
				passphraseFile,
				{Name: "replace", Value: false, Usage: "replace this machine's existing node; its data is moved aside"},
				forceReplaceFlag,
				{Name: "without", Value: []string(nil), Usage: "do not restore the access of machine or client `NAME` (repeatable)"},
				{Name: "keep-clients", Value: false, Usage: "keep the logins stored in the backup valid"},
				{Name: "node-name", Usage: "`NAME` of this machine (default: its host name); it replaces a machine of that name in the backup"},
				listenFlag,
				foregroundFlag,
			}},
	}}
}

// saveTimeout is how long the node may take for the backup of a large state.
const saveTimeout = 2 * time.Minute

func runBackupSave(ctx context.Context, c *command.Call) error {
	out := c.Flags.String("out")
	if out != "" {
		if err := mayWrite(c, c.Input.Path(out)); err != nil { // fail before asking for the passphrase
			return err
		}
	}
	v, err := c.UseLocalNode(ctx)
	if err != nil {
		return err
	}
	plain, err := c.API.Download(ctx, apitype.GetBackup, saveTimeout)
	if err != nil {
		return err
	}
	head, _, err := transport.SplitBackup(plain)
	if err != nil {
		return err
	}
	contents, err := c.Host.Nodes.CheckBackup(plain)
	if errors.Is(err, task.ErrInvalid) { // a node of an earlier version may send a part of its state
		return &exit.Error{Code: exit.Conflict, Detail: "the node sent a backup that cannot be restored: " + task.Explain(err).Detail + " Nothing was written.",
			Hint: "Make the backup on another machine, or when " + paste.Command("lanjobs status") + " shows a leader.", Cause: err}
	}
	save := &backupSave{call: c, state: plain}
	var unfetched []string
	if err == nil {
		save.missing = contents.MissingFiles
		unfetched = contents.Unfetched
	} else { // this version cannot read the state of a later one
		save.cause = err
	}
	if out == "" {
		out = fmt.Sprintf("%s-%s.backup", head.Cluster, head.Created.Format("20060102-150405"))
	}
	path := c.Input.Path(out)
	if err := mayWrite(c, path); err != nil {
		return err
	}
	phrase, err := newPassphrase(ctx, c)
	if err != nil {
		return err
	}
	kept, err := save.write(ctx, path, []byte(phrase.secret()))
	if err != nil {
		return err
	}
	if kept.Path != "" {
		c.Report.Note("The earlier %s is kept as %s", task.ShowFile(out), task.ShowFile(kept.Path))
	}
	file, err := os.Stat(path)
	if err != nil {
		return err
	}
	head.Seeds = nil
	if err := c.Screen.Done(savedView{*head, path, file.Size(), save.missing}, []string{path}, "✓ the backup of cluster %q (up to Raft entry %d) is in %s (%d KiB)", head.Cluster, head.Index, out, (file.Size()+1023)/1024); err != nil {
		return err
	}
	if v.Health == apitype.NoLeader {
		c.Report.Note("The cluster has no leader: the backup contains the last state known to %s.", head.Node)
	}
	if len(save.missing) > 0 && !save.isIncomplete() {
		c.Report.Note("%s\nKeep copies of them.", missingText(save.missing))
	}
	if len(unfetched) > 0 {
		c.Report.Note("The backup holds no results, and nobody has fetched those of %s. To fetch them: %s", wording.FirstFew(unfetched, 3, ", "), paste.Command("lanjobs get JOB"))
	}
	if text := phrase.surprise(); text != "" {
		c.Report.Note("%s", text)
	}
	c.Report.Note("Keep the passphrase: without it the backup cannot be opened. Test it: %s", paste.Command("lanjobs backup show %s --check", out))
	if save.isIncomplete() {
		return save.explainIncomplete()
	}
	return nil
}

type savedView struct {
	transport.BackupHead
	File  string `json:"file"`
	Bytes int64  `json:"bytes"`

	MissingFiles []transport.MissingFiles `json:"missing_files,omitempty"`
}

// missingText names the files that a backup does not hold, in a line for each schedule and for the first few jobs.
func missingText(missing []transport.MissingFiles) string {
	const few = 5
	var schedules, jobs []string
	for _, m := range missing {
		files := wording.FirstFew(task.Map(m.Files, task.ShowFile), few, ", ")
		if m.Schedule != "" {
			schedules = append(schedules, "schedule "+m.Schedule+": "+files)
		} else {
			jobs = append(jobs, "job "+string(m.Job)+": "+files)
		}
	}
	lines := append([]string{"These input files are not in the backup:"}, schedules...)
	if len(jobs) > 0 {
		lines = append(lines, wording.FirstFew(jobs, few, "\n  "))
	}
	return strings.Join(lines, "\n  ")
}

func mayWrite(c *command.Call, path string) error {
	if _, err := os.Lstat(path); err == nil && !c.Opt.Yes {
		return &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("%s exists.", path), Hint: "Choose another name, or add --yes to overwrite the file."}
	}
	return nil
}

// readBackup returns what read makes of a backup file, or of standard input for "-". The file stays open until ctx ends, because the files in
// a backup are read last.
func readBackup[T any](ctx context.Context, c *command.Call, name string, read func(io.Reader) (T, error)) (none T, _ error) {
	if info, err := os.Stat(c.Input.Path(name)); name != "-" && err == nil && !info.Mode().IsRegular() {
		return none, c.Usage("%s is not a regular file", name)
	}
	content, err := command.Interruptible(ctx, func() (T, error) {
		if name == "-" {
			return read(c.Input.Stdin)
		}
		file, err := os.Open(c.Input.Path(name))
		if err != nil {
			return none, err
		}
		context.AfterFunc(ctx, func() { _ = file.Close() }) // it was only read
		return read(file)
	})
	_, isRefused := errors.AsType[*task.Problem](err)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return none, &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("there is no file %s.", name), Cause: err}
	case err != nil && !isRefused:
		return none, c.Usage("%v", err)
	}
	return content, err
}

func openBackup(ctx context.Context, c *command.Call, name string, file *transport.SealedBackup) (*transport.Backup, error) {
	phrase, err := readPassphrase(ctx, c, "Passphrase:")
	if err != nil {
		return nil, err
	}
	for _, secret := range phrase.candidates() {
		if backup, err := file.Open([]byte(secret)); !errors.Is(err, transport.ErrPassphrase) {
			return backup, err
		}
	}
	return nil, &exit.Error{Code: exit.NotAllowed, Detail: fmt.Sprintf("this passphrase does not open %s, or the file is damaged. Nothing was changed.", name), Cause: transport.ErrPassphrase}
}

func runBackupShow(ctx context.Context, c *command.Call) error {
	ctx, closeFile := context.WithCancel(ctx)
	defer closeFile()
	if !c.Flags.Bool("check") && c.Flags.String("passphrase-file") == "" {
		head, err := readBackup(ctx, c, c.Args[0], transport.ReadBackupHead)
		if err != nil {
			return err
		}
		return c.Screen.Show(screen.Answer{Value: head, Names: []string{head.Cluster}, Head: backupLines(head)})
	}
	file, err := readBackup(ctx, c, c.Args[0], transport.ReadBackup)
	if err != nil {
		return err
	}
	backup, err := openBackup(ctx, c, c.Args[0], file)
	if err != nil {
		return err
	}
	return showContents(c, backup)
}

func backupLines(h *transport.BackupHead) []string {
	return []string{fmt.Sprintf("%s   made %s on %s by lanjobs %s", h.Cluster, h.Created.Local().Format("2006-01-02 15:04:05"), h.Node, h.Version),
		fmt.Sprintf("  Raft entry %d, cluster generation %d, feature level %d, cluster id %s", h.Index, h.Generation, h.Level, h.ClusterID)}
}

// showContents checks a decrypted backup and prints what it contains.
func showContents(c *command.Call, backup *transport.Backup, foot ...string) error {
	v, err := c.Host.Nodes.CheckBackup(backup.State)
	if err != nil {
		return err
	}
	held, err := backup.EachFile(func(task.File, io.Reader) error { return nil })
	if err != nil {
		return err
	}
	v.MissingFiles = transport.StillMissing(v.MissingFiles, held)
	v.Seeds = nil
	lines := append(backupLines(&v.BackupHead), fmt.Sprintf("  %s; machines in the backup: %s", wording.Count(v.Jobs, "unfinished job"), strings.Join(v.Machines, ", ")),
		fmt.Sprintf("  clients in the backup: %s; %s", screen.OrNone(v.Clients), wording.Count(v.Tokens, "token")),
		"  schedules in the backup: "+screen.OrNone(v.Schedules), "  "+wording.Count(v.FinishedJobs, "finished job"))
	if len(v.NewestJobs) > 0 {
		lines = append(lines, "  the newest jobs:")
	}
	for _, j := range v.NewestJobs {
		lines = append(lines, fmt.Sprintf("    %s  %s  %s  %s", j.Submitted.Local().Format(time.DateTime), j.ID, j.Name, j.State))
	}
	lines = append(lines, "  the passphrase is correct and the backup is intact")
	if len(v.MissingFiles) > 0 {
		lines = append(lines, strings.Split(missingText(v.MissingFiles), "\n")...)
	}
	warnOfNewDefaults(c, v)
	return c.Screen.Show(screen.Answer{Value: v, Names: []string{v.Cluster}, Head: lines, Foot: foot})
}

func runBackupRestore(ctx context.Context, c *command.Call) error {
	cfg, err := nodeConfig(c)
	if err != nil {
		return err
	}
	reading, closeFile := context.WithCancel(ctx)
	defer closeFile()
	file, err := readBackup(reading, c, c.Args[0], transport.ReadBackup)
	if err != nil {
		return err
	}
	if err := checkStopped(ctx, c); err != nil && !c.Opt.DryRun {
		return err
	}
	backup, err := openBackup(ctx, c, c.Args[0], file)
	if err != nil {
		return err
	}
	if c.Opt.DryRun {
		return showContents(c, backup, "  nothing was changed")
	}
	if err := c.Host.NoSecondNode(ctx); err != nil {
		return err
	}
	if err := mayCreateNode(c); err != nil {
		return err
	}
	if _, err := likeLegacyNode(ctx, c, &cfg); err != nil {
		return err
	}
	how := recovery.How{Replace: replacesNode(c), Force: c.Flags.Bool("force"), KeepClients: c.Flags.Bool("keep-clients"), Without: c.Flags.StringSlice("without")}
	if err := confirmRestore(ctx, c, backup.State, how); err != nil {
		return err
	}
	v, err := c.Host.Nodes.Restore(ctx, cfg, backup, how)
	if err != nil {
		return err
	}
	closeFile()
	v.Seeds = nil
	if err := startNode(ctx, c, cfg, func() error { return reportRestored(c, v) }); err != nil || v.FilesProblem == "" {
		return err
	}
	return &exit.Error{Code: exit.Bad, Detail: "the cluster is restored, but not all files of its schedules: " + v.FilesProblem,
		Hint: "Submit the job files of those schedules again."}
}

// confirmRestore names the schedules that change. It lists the machines and clients that the restored cluster will accept, and asks for
// confirmation. Only the user knows whether any of them were removed after the backup was made.
func confirmRestore(ctx context.Context, c *command.Call, plain []byte, how recovery.How) error {
	v, err := c.Host.Nodes.CheckBackup(plain)
	if err != nil {
		return err
	}
	warnOfNewDefaults(c, v)
	if !c.MayAsk() {
		return nil
	}
	out := func(name string) bool { return slices.Contains(how.Without, name) }
	question := fmt.Sprintf("Machines that may come back: %s.\n", screen.OrNone(slices.DeleteFunc(v.Machines, out)))
	if how.KeepClients && len(v.Clients) > 0 {
		question += fmt.Sprintf("Clients that keep their access: %s.\n", screen.OrNone(slices.DeleteFunc(v.Clients, out)))
	}
	return c.ConfirmIfAsked(ctx, question+"If one of them was removed after the backup, answer n and repeat with --without NAME. Continue?")
}

func warnOfNewDefaults(c *command.Call, v *transport.RestoreView) {
	if v.NewDefaults != "" {
		c.Report.Warn("%s", v.NewDefaults)
	}
}

func reportRestored(c *command.Call, v *transport.RestoreView) error {
	var more strings.Builder
	if len(v.Machines) > 0 {
		how := "They rejoin by themselves unless they still have a leader."
		if task.RetiredLevel(v.Level) {
			how = "On each of the others, with this version: " + paste.Command("lanjobs stop") + ", and then " + paste.Command("lanjobs join %s --replace", v.Node)
		}
		fmt.Fprintf(&more, "\nMachines in the backup: %s. %s To add a machine: %s",
			strings.Join(v.Machines, ", "), how, paste.Command("lanjobs token create"))
		more.WriteString("\nIf you removed a machine after the backup was made, remove it again now: " + paste.Command("lanjobs node rm NAME"))
	}
	if len(v.Clients) > 0 {
		fmt.Fprintf(&more, "\nClients that keep their access: %s. If you removed a client after the backup was made, remove it again now: %s",
			strings.Join(v.Clients, ", "), paste.Command("lanjobs client rm NAME"))
	}
	if len(v.Withdrawn) > 0 {
		fmt.Fprintf(&more, "\nAccess revoked: %s. A client can return with %s, a machine with %s",
			strings.Join(v.Withdrawn, ", "), paste.Command("lanjobs login %s --role ROLE", v.Node), paste.Command("lanjobs join MACHINE --replace"))
	}
	if len(v.MissingFiles) > 0 {
		more.WriteString("\n" + missingText(v.MissingFiles) + "\nWork that needs them waits until a machine that has them is back, or you submit its job file again.")
	}
	return c.Screen.Done(v, []string{v.Cluster}, "✓ \"%s\" is restored on %s from the backup of %s (generation %d, %s).  CA SHA256 %s%s", v.Cluster, v.Node,
		v.Created.Local().Format("2006-01-02 15:04:05"), v.NewGeneration, wording.Count(v.Jobs, "unfinished job"), v.Fingerprint, more.String())
}

// checkStopped returns an error if a node is running on the data folder into which a backup would be restored.
func checkStopped(ctx context.Context, c *command.Call) error {
	_, err := c.Reach.ClientHere().Try(ctx, apitype.CheckHealth)
	if errors.Is(err, transport.ErrNoNode) {
		return nil
	}
	if errors.Is(err, transport.ErrSocketPermission) {
		return err
	}
	then := "add --replace"
	if replacesNode(c) {
		then = "try again"
	}
	return &exit.Error{Code: exit.Conflict, Detail: "a node is already running with the data folder " + c.Reach.DataDir() + ": nothing was changed.",
		Hint: "Stop it (" + paste.Command("lanjobs stop") + ") and " + then + ", or use another folder (--data-dir)"}
}
