package command

// audience says who may answer a question. The values are in the order of how likely an answer is.
type audience int

const (
	nobody audience = iota // standard input is no terminal, or reading it would stop a command in the background
	// The next two are scripts as a rule. But every release has read its questions' answers from their terminal, so some of them answer.
	blindTypist // the question goes into a file, so only an answer that is typed ahead can come
	onlooker    // the question may show, as behind 2>&1 | tee, or with -q or a format for programs
	person
)

// audience decides who can answer. Nothing else in the program does.
func (c *Call) audience() audience {
	in, s := c.Input, c.Screen
	inBackground := s.Background != nil && s.Background()
	onTerminal := s.ErrTTY || in.ErrTerminal // ErrTTY is false if TERM is dumb
	forScript := s.Quiet || s.ForPrograms() || s.Format == "name" || s.Format == "csv"
	switch {
	case !in.TTY, inBackground:
		return nobody
	case onTerminal && !forScript:
		return person
	case onTerminal, in.ErrPipe:
		return onlooker
	}
	return blindTypist
}

// asked returns the audience of a question that --yes skips. A command without that flag asks nobody, since no script could skip its question.
func (c *Call) asked() audience {
	takesYes := c.Command.Takes&TakesYes != 0
	if c.Opt.Yes || !takesYes {
		return nobody
	}
	return c.audience()
}

// AsksPerson reports whether a person can answer, and has not given --yes.
func (c *Call) AsksPerson() bool { return c.asked() == person }

// MayAsk reports whether Ask would read an answer.
func (c *Call) MayAsk() bool { return c.asked() != nobody }

// WhereUnanswered says why a question has got no answer, as the beginning of a sentence that says what to do instead.
func (c *Call) WhereUnanswered() string {
	switch who := c.audience(); {
	case !c.Input.TTY:
		return "without a terminal"
	case who == nobody:
		return "in the background"
	case who == blindTypist:
		return "with standard error in a file"
	}
	return "no answer came in 1 minute. In a script"
}

// CanShowProgram reports whether somebody may see and use a program that takes over the terminal, such as an editor.
func (c *Call) CanShowProgram() bool { return c.audience() >= onlooker }
