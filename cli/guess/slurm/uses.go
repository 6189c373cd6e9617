package slurm

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// IndexVar is the variable in which a task of an array finds its number.
const IndexVar = "SLURM_ARRAY_TASK_ID"

const varPrefix = "SLURM_"

// uses says what a script of sh does with variables. A read is guarded if it has a default, if it tests whether the variable is set, or if
// it depends on or follows such a test.
type uses struct {
	read      []string // Slurm's variables, in the order of the text
	unguarded []string
	passedOn  []string // those that reach arithmetic, a program or another variable
	tested    []string
	assigned  []string // all variables that the script sets
	defaulted []string // those that it sets only if they are empty
	fallbacks []string // the variables that it reads in the place of a missing index

	targets targets
}

func usesOf(text string) (u uses) {
	for _, grammar := range []syntax.LangVariant{syntax.LangBash, syntax.LangZsh} {
		file, err := syntax.NewParser(syntax.Variant(grammar)).Parse(strings.NewReader(text), "")
		if err == nil {
			u.targets = targets{}
			u.targets.find(file, toText)
			u.walk(file, false)
			break
		}
	}
	return u
}

func (u *uses) walk(root syntax.Node, isGuarded bool) {
	syntax.Walk(root, func(node syntax.Node) bool {
		if tested := testedBy(node); len(tested) > 0 {
			u.tested = addOnce(u.tested, tested...)
			if slices.Contains(tested, IndexVar) {
				u.fallbacks = addOnce(u.fallbacks, readIn(node)...)
			}
			if !isGuarded {
				u.walk(node, true)
				return false
			}
		}
		u.noteAssignments(node)
		p, isExpansion := node.(*syntax.ParamExp)
		if isExpansion && hasDefault(p) {
			u.noteDefault(p, isGuarded)
			return false
		}
		for _, name := range readBy(node) {
			u.noteRead(name, u.targets[node], isGuarded)
		}
		return true
	})
}

func (u *uses) noteRead(name string, to target, isGuarded bool) {
	if !strings.HasPrefix(name, varPrefix) {
		return
	}
	u.read = addOnce(u.read, name)
	if to == toProgram {
		u.passedOn = addOnce(u.passedOn, name)
	}
	if isGuarded || slices.Contains(u.tested, name) {
		return
	}
	u.unguarded = addOnce(u.unguarded, name)
}

func hasDefault(p *syntax.ParamExp) bool {
	return p.Param != nil && p.Exp != nil && strings.ContainsAny(p.Exp.Op.String(), "-+=")
}

// noteDefault is for ${NAME:-word}, ${NAME:=word} and ${NAME:+word}.
func (u *uses) noteDefault(p *syntax.ParamExp, isGuarded bool) {
	name, operator := p.Param.Value, p.Exp.Op.String()
	u.noteRead(name, u.targets[p], true)
	if strings.Contains(operator, "=") {
		u.defaulted = addOnce(u.defaulted, name)
	}
	if p.Exp.Word == nil {
		return
	}
	if name == IndexVar {
		u.fallbacks = addOnce(u.fallbacks, readIn(p.Exp.Word)...)
	}
	if slices.Contains(readIn(p.Exp.Word), IndexVar) {
		u.fallbacks = addOnce(u.fallbacks, name)
	}
	// Without Slurm, the word is certain to be read only as the default for another of its variables.
	isCertain := strings.HasPrefix(name, varPrefix) && !strings.Contains(operator, "+")
	u.walk(p.Exp.Word, isGuarded || !isCertain)
}

func (u *uses) noteAssignments(node syntax.Node) {
	switch n := node.(type) {
	case *syntax.Assign:
		switch {
		case n.Name == nil, n.Naked:
		case n.Value != nil && slices.Contains(readIn(n.Value), n.Name.Value):
			u.defaulted = addOnce(u.defaulted, n.Name.Value)
		case isConstantIndex(n) && slices.Contains(u.tested, IndexVar):
			u.defaulted = addOnce(u.defaulted, IndexVar)
		default:
			u.assigned = addOnce(u.assigned, n.Name.Value)
		}
	case *syntax.WordIter:
		u.assigned = addOnce(u.assigned, n.Name.Value)
	case *syntax.BinaryArithm:
		if n.Op == syntax.Assgn {
			u.assigned = addOnce(u.assigned, bareNames(n.X)...)
		}
	case *syntax.CallExpr:
		if len(n.Args) > 0 && n.Args[0].Lit() == "read" {
			for _, word := range n.Args[1:] {
				u.assigned = addOnce(u.assigned, word.Lit())
			}
		}
	}
}

// readBy returns the variables that a node itself reads. In arithmetic they need no $.
func readBy(node syntax.Node) []string {
	switch n := node.(type) {
	case *syntax.ParamExp:
		if n.Param != nil {
			return append(bareNames(n.Index), n.Param.Value)
		}
	case *syntax.ArithmExp:
		return bareNames(n.X)
	case *syntax.ArithmCmd:
		return bareNames(n.X)
	case *syntax.ParenArithm:
		return bareNames(n.X)
	case *syntax.UnaryArithm:
		return bareNames(n.X)
	case *syntax.BinaryArithm:
		return bareNames(n.X, n.Y)
	}
	return nil
}

func bareNames(operands ...syntax.ArithmExpr) (names []string) {
	for _, operand := range operands {
		if word, isWord := operand.(*syntax.Word); isWord && syntax.ValidName(word.Lit()) {
			names = append(names, word.Lit())
		}
	}
	return names
}

// readIn returns the variables that a node and all its parts read.
func readIn(root syntax.Node) (names []string) {
	syntax.Walk(root, func(node syntax.Node) bool {
		names = append(names, readBy(node)...)
		return true
	})
	return names
}

func addOnce(list []string, names ...string) []string {
	for _, name := range names {
		if !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}

// isConstantIndex reports whether an assignment sets the index to a number.
func isConstantIndex(a *syntax.Assign) bool {
	return a.Name != nil && a.Name.Value == IndexVar && a.Value != nil && count().MatchString(source(a.Value))
}
