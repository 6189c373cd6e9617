package shell

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task/text/lazy"
)

// choices are what a script does that a check would disturb.
type choices struct {
	setsPipefail    bool // or unsets it
	setsLastPipe    bool
	tracesFunctions bool // its RETURN and DEBUG traps would run in the functions of checks.sh
	readsLastWord   bool // $_

	read       map[*syntax.Stmt]bool // the statements whose PIPESTATUS it may read
	readsAll   bool                  // it may read that of any statement
	exported   []string              // functions that it exports or prints
	exportsAll bool
}

func (c choices) readsResultOf(pipeline *syntax.Stmt) bool { return c.readsAll || c.read[pipeline] }

func (c choices) exports(function *syntax.FuncDecl) bool {
	return c.exportsAll || function.Name != nil && slices.Contains(c.exported, function.Name.Value)
}

func choicesOf(file *syntax.File, script string) choices {
	c := choices{read: map[*syntax.Stmt]bool{}, readsLastWord: has(file, reads("_"))}
	first, _ := Shebang(script)
	c.setsPipefail = slices.ContainsFunc(first.Args, func(arg string) bool { return strings.Contains(arg, "pipefail") })
	exportsNew := false // set -a is on, as far as the order of the text shows
	for node := range syntax.Preorder(file) {
		switch n := node.(type) {
		case *syntax.FuncDecl:
			if exportsNew && n.Name != nil {
				c.exported = append(c.exported, n.Name.Value)
			}
		case *syntax.DeclClause:
			c.noteDeclaration(n)
		case *syntax.Stmt:
			switch words := wordsOf(n); programOf(n) {
			case "set", "shopt":
				exportsNew = c.noteOptions(words[1:], exportsNew)
			case "type":
				if len(n.Redirs) == 0 { // otherwise it only asks whether the function exists
					c.exported = append(c.exported, words[1:]...)
				}
			case "trap", "eval":
				c.readsAll = c.readsAll || strings.Contains(strings.Join(words, " "), "PIPESTATUS")
			}
		}
		if strings.Contains(script, "PIPESTATUS") {
			c.noteReader(node)
		}
	}
	return c
}

// noteOptions reads the arguments of set or shopt, and returns whether set -a is on afterwards.
func (c *choices) noteOptions(args []string, exportsNew bool) bool {
	turnsOn := true
	for _, arg := range args {
		if arg == "--" {
			break
		}
		letters := ""
		if strings.HasPrefix(arg, "-") || strings.HasPrefix(arg, "+") {
			turnsOn, letters = arg[0] == '-', arg[1:]
		}
		if arg == "allexport" || strings.Contains(letters, "a") {
			exportsNew = turnsOn
		}
		c.setsPipefail = c.setsPipefail || arg == "pipefail"
		c.setsLastPipe = c.setsLastPipe || arg == "lastpipe"
		c.tracesFunctions = c.tracesFunctions || listed("functrace extdebug", arg) || strings.Contains(letters, "T")
	}
	return exportsNew
}

// noteReader finds the statements after which a node reads PIPESTATUS.
func (c *choices) noteReader(node syntax.Node) {
	note := func(reader syntax.Node, read ...*syntax.Stmt) {
		if !has(reader, reads("PIPESTATUS")) {
			return
		}
		for _, earlier := range read {
			syntax.Walk(earlier, marker(c.read))
		}
	}
	switch n := node.(type) {
	case *syntax.BinaryCmd:
		note(n.Y, n.X)
	case *syntax.IfClause:
		note(n, n.Cond...)
	case *syntax.WhileClause:
		note(n, n.Cond...)
	case *syntax.FuncDecl:
		body := bodyOf(n.Body.Cmd)
		c.readsAll = c.readsAll || len(body) > 0 && has(body[0], reads("PIPESTATUS"))
	}
	body := bodyOf(node)
	for i := 1; i < len(body); i++ {
		if !is[*syntax.FuncDecl](body[i].Cmd) {
			note(body[i], body[i-1])
		}
	}
}

// readsLastCommand reports whether a node is a variable that describes the command before it.
func readsLastCommand(node syntax.Node) bool { return reads("PIPESTATUS")(node) || reads("_")(node) }

// functionFlag matches the flags with which declare and export take functions.
var functionFlag = lazy.Regexp(`^-[a-z]*f[a-z]*$`)

// noteDeclaration looks for export -f NAME and declare -f NAME.
func (c *choices) noteDeclaration(declaration *syntax.DeclClause) {
	var names []string
	hasFunctions, hasUnknownName := false, false
	for _, arg := range declaration.Args {
		switch {
		case arg.Name != nil:
			names = append(names, arg.Name.Value)
		case arg.Value != nil && functionFlag().MatchString(arg.Value.Lit()):
			hasFunctions = true
		case arg.Value != nil && !strings.HasPrefix(arg.Value.Lit(), "-"):
			hasUnknownName = true
		}
	}
	if hasFunctions {
		c.exported = append(c.exported, names...)
		c.exportsAll = c.exportsAll || hasUnknownName || names == nil
	}
}
