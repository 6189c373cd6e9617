package command

// Attachment says how closely a command line is tied to its job. It decides about signals and exit codes, so it is known even for a line
// that is wrong.
type Attachment int

// The values of Attachment.
const (
	Unattached Attachment = iota // the job outlives the command
	Attached                     // whatever ends the command stops the job
	AsProgram                    // like Attached, and the job is one program, for which the command stands in
)

// AttachmentOf returns the attachment of a line, given the flags and operands as they were typed.
func (cmd *Command) AttachmentOf(words []string) Attachment {
	if cmd.Attachment == nil {
		return Unattached
	}
	sorted, _, _ := cmd.Sort(words) // it sorts the other words of a wrong line too
	return cmd.Attachment(sorted)
}
