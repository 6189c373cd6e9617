package screen

import "lanjobs/task/text/termtext"

// Cleaner removes from a task's output what could harm the terminal.
type Cleaner = termtext.Cleaner
