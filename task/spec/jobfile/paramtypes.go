package jobfile

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// badValue says what is wrong with a value, in words that follow it, and what to write instead.
type badValue struct{ what, advice string }

// checkValue returns a value of a parameter in the form in which tasks get it. It does not look at files.
func checkValue(p *task.ParamDef, text string) (string, *badValue) {
	if bad := validate.BadParamValue(text); bad != "" {
		return "", &badValue{bad, "put the text into a file, and send that"}
	}
	if text == "" && mayBeEmpty(p) {
		return "", nil
	} else if text == "" {
		return "", &badValue{"is empty", "is a shell variable unset?"}
	}
	value, bad := parseValue(p.Type, text)
	if bad != nil {
		return "", bad
	}
	isChosen := func(choice string) bool {
		other, _ := parseValue(p.Type, choice)
		return other == value
	}
	switch {
	case len(p.Choices) > 0 && !slices.ContainsFunc(p.Choices, isChosen):
		return "", &badValue{"is not among the choices", names.DidYouMean(p.Choices, text)}
	case p.Min != "" && sizeOfValue(p.Type, value) < sizeOfValue(p.Type, p.Min):
		return "", &badValue{"is less than " + p.Min, ""}
	case p.Max != "" && sizeOfValue(p.Type, value) > sizeOfValue(p.Type, p.Max):
		return "", &badValue{"is more than " + p.Max, ""}
	}
	return value, nil
}

// mayBeEmpty reports whether a parameter takes the empty text. Any other refuses it, because it usually comes from an unset variable.
func mayBeEmpty(p *task.ParamDef) bool {
	freeText := p.Type == task.ParamText && len(p.Choices) == 0
	isOptional := !p.Required && (p.Default == "" || freeText)
	return isOptional || slices.Contains(p.Choices, "")
}

// parseValue checks that a text is of a type, and returns it in its usual form.
func parseValue(t task.ParamType, text string) (string, *badValue) {
	unsigned := strings.TrimPrefix(text, "-")
	switch t {
	case task.ParamNumber:
		if !isNumber(text) {
			return "", &badValue{"is not a number", "write it as 23, -0.5 or 1e-3"}
		}
	case task.ParamInteger:
		if _, ok := bigInteger(unsigned); !ok {
			return "", &badValue{"is not a whole number", "write it as 23 or -5, without a leading 0"}
		}
	case task.ParamBoolean:
		is, ok := boolean(text)
		if !ok {
			return "", &badValue{"is neither true nor false", boolAdvice}
		}
		return strconv.FormatBool(is), nil
	case task.ParamDuration:
		if _, err := duration.Parse(text); err != nil {
			return "", &badValue{err.Error(), duration.Advice}
		}
	case task.ParamRange:
		if _, single := bigInteger(text); single {
			text += "-" + text
		}
		if _, ok := span(text); !ok {
			return "", &badValue{"is not a range of whole numbers", "write the first and the last, such as 1-250"}
		}
	case task.ParamResult:
		return resultName(text)
	}
	return text, nil
}

// isNumber reports whether a text is a finite decimal number. It refuses a leading zero, as in 010, which some programs read as octal.
func isNumber(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	digits := strings.TrimLeft(text, "+-")
	octal := strings.HasPrefix(digits, "0") && duration.Digits(digits) > 1
	return err == nil && !octal && strings.Trim(text, "0123456789.eE+-") == ""
}

// resultName returns the name of a result as a task gets it.
func resultName(text string) (string, *badValue) {
	name := path.Clean(text)
	if names.IsAbsolute(text) || slices.Contains(strings.Split(text, "/"), "..") {
		return "", &badValue{"is outside the folder of the results", "write a relative name, and choose the folder with " + paste.Command("lanjobs get --into")}
	}
	if bad := task.BadFileName(name); bad != "" {
		return "", &badValue{"is not a valid name for a result", "write a name such as out.txt, or out/a.txt"}
	}
	return noFlags([]string{name})[0], nil
}

// isOrdered reports whether values of a type can have a minimum and a maximum.
func isOrdered(t task.ParamType) bool {
	return t == task.ParamNumber || t == task.ParamInteger || t == task.ParamDuration
}

// sizeOfValue returns a valid value of an ordered type as a number.
func sizeOfValue(t task.ParamType, text string) float64 {
	if t == task.ParamDuration {
		length, _ := duration.Parse(text)
		return length.Duration().Seconds()
	}
	n, _ := strconv.ParseFloat(text, 64)
	return n
}

// withValue returns a parameter with a checked value and its parts. The parts of an empty value are empty.
func withValue(def *task.ParamDef, value string) task.Param {
	p := task.Param{Name: def.Name, Type: def.Type, Value: value}
	part := func(name, text string) {
		if value == "" {
			text = ""
		}
		p.Parts = append(p.Parts, task.KV{Name: name, Value: text})
	}
	switch def.Type {
	case task.ParamDuration:
		part("SECONDS", strconv.FormatFloat(sizeOfValue(def.Type, value), 'f', -1, 64))
	case task.ParamRange:
		r, _ := span(value)
		part("START", fmt.Sprint(r.Start))
		part("LAST", fmt.Sprint(r.End-1))
	case task.ParamFile, task.ParamFolder, task.ParamResult:
		name := path.Base(value)
		ext := path.Ext(strings.TrimPrefix(name, ".")) // a leading dot marks a hidden file
		part("NAME", name)
		part("STEM", strings.TrimSuffix(name, ext))
		part("EXT", ext)
	}
	return p
}
