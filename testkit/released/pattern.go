package released

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Placeholders for values that vary. hexadecimal matches a hex string of the given
// length.
const (
	hexadecimal = "<hex %d>"
	digits      = "<digits>"
	text        = "<text>"
	number      = "<number>"
	boolean     = "<bool>"
	// The pattern [each, p] matches a list of any length whose elements all match p.
	each = "<each>"
)

var (
	places   = regexp.MustCompile(`<hex \d+>|<digits>|<text>`)
	longHex  = regexp.MustCompile(`[0-9a-f]{16,}`)
	decimals = regexp.MustCompile(`[0-9]+`)
)

// Note builds a pattern from a response that was decoded with json.Decoder.UseNumber.
// For the fields named in moving it keeps only the type.
func Note(answer any, moving ...string) any {
	switch answer := answer.(type) {
	case map[string]any:
		noted := map[string]any{}
		for field, value := range answer {
			if slices.Contains(moving, field) {
				noted[field] = Shape(value)
			} else {
				noted[field] = Note(value, moving...)
			}
		}
		return noted
	case []any:
		noted := make([]any, len(answer))
		for i, value := range answer {
			noted[i] = Note(value, moving...)
		}
		return noted
	case string:
		return longHex.ReplaceAllStringFunc(answer, func(hex string) string { return fmt.Sprintf(hexadecimal, len(hex)) })
	case json.Number:
		if strings.ContainsAny(string(answer), ".eE") {
			return number // a float's last digits depend on the order of summation
		}
	}
	return answer
}

// Shape returns a pattern that matches any response with the same fields and types.
func Shape(answer any) any {
	switch answer := answer.(type) {
	case map[string]any:
		shape := map[string]any{}
		for field, value := range answer {
			shape[field] = Shape(value)
		}
		return shape
	case []any:
		if len(answer) == 0 {
			return answer
		}
		return []any{each, Shape(answer[0])}
	case string:
		return text
	case json.Number:
		return number
	case bool:
		return boolean
	}
	return answer
}

// Widen generalizes pattern so that it also matches another response to the same
// request.
func Widen(pattern, answer any) any {
	switch pattern := pattern.(type) {
	case map[string]any:
		if answer, ok := answer.(map[string]any); ok {
			both := map[string]any{}
			for field, value := range pattern {
				if other, ok := answer[field]; ok {
					both[field] = Widen(value, other)
				}
			}
			return both
		}
	case []any:
		if answer, ok := answer.([]any); ok {
			return widenList(pattern, answer)
		}
	case string:
		if len(Differences(pattern, answer)) == 0 {
			return pattern
		}
		if answer, ok := answer.(string); ok {
			return widenText(pattern, answer)
		}
	case json.Number:
		if _, ok := answer.(json.Number); ok && answer != pattern {
			return number
		}
	case bool:
		if _, ok := answer.(bool); ok && answer != pattern {
			return boolean
		}
	}
	return pattern
}

func widenList(pattern, answer []any) any {
	if len(pattern) == len(answer) && (len(pattern) == 0 || pattern[0] != each) {
		wide := make([]any, len(pattern))
		for i := range pattern {
			wide[i] = Widen(pattern[i], answer[i])
		}
		return wide
	}
	var all any
	if len(pattern) > 0 && pattern[0] == each {
		pattern = pattern[1:]
	}
	for i, element := range append(slices.Clone(pattern), answer...) {
		switch {
		case i == 0 && len(pattern) > 0:
			all = element
		case all == nil:
			all = Note(element)
		default:
			all = Widen(all, element)
		}
	}
	return []any{each, all}
}

func widenText(pattern, answer string) string {
	outside := func(s string) string {
		var wide strings.Builder
		last := 0
		for _, at := range places.FindAllStringIndex(s, -1) {
			wide.WriteString(decimals.ReplaceAllString(s[last:at[0]], digits) + s[at[0]:at[1]])
			last = at[1]
		}
		return wide.String() + decimals.ReplaceAllString(s[last:], digits)
	}
	wide := outside(pattern)
	if noted, _ := Note(answer).(string); outside(noted) == wide {
		return wide
	}
	return text
}

// Differences lists the places at which a response does not match pattern.
func Differences(pattern, answer any) []string {
	return differences("", pattern, answer)
}

func differences(at string, pattern, answer any) []string {
	kind := func(ok bool) []string {
		if ok {
			return nil
		}
		return []string{fmt.Sprintf("%s: %v in place of %v", strings.TrimPrefix(at, "."), brief(answer), brief(pattern))}
	}
	switch pattern := pattern.(type) {
	case map[string]any:
		fields, ok := answer.(map[string]any)
		if !ok {
			return kind(false)
		}
		var found []string
		for _, field := range slices.Sorted(maps.Keys(pattern)) {
			if value, ok := fields[field]; ok {
				found = append(found, differences(at+"."+field, pattern[field], value)...)
			} else {
				found = append(found, strings.TrimPrefix(at+"."+field, ".")+": missing")
			}
		}
		return found
	case []any:
		list, ok := answer.([]any)
		if !ok {
			return kind(false)
		}
		return inList(at, pattern, list)
	case string:
		if said, ok := answer.(string); ok {
			return kind(matches(pattern, said))
		}
		_, isNumber := answer.(json.Number)
		_, isBool := answer.(bool)
		return kind(pattern == number && isNumber || pattern == boolean && isBool)
	}
	return kind(pattern == nil || pattern == answer) // a recorded null matches any value
}

func inList(at string, pattern, list []any) []string {
	var found []string
	if len(pattern) == 2 && pattern[0] == each {
		for i, element := range list {
			found = append(found, differences(fmt.Sprintf("%s[%d]", at, i), pattern[1], element)...)
		}
		return found
	}
	for i, element := range pattern {
		if i == len(list) {
			return append(found, fmt.Sprintf("%s: %d elements in place of %d", strings.TrimPrefix(at, "."), len(list), len(pattern)))
		}
		found = append(found, differences(fmt.Sprintf("%s[%d]", at, i), element, list[i])...)
	}
	return found
}

func matches(pattern, said string) bool {
	if !strings.Contains(pattern, "<") {
		return pattern == said
	}
	var expression strings.Builder
	last := 0
	for _, at := range places.FindAllStringIndex(pattern, -1) {
		expression.WriteString(regexp.QuoteMeta(pattern[last:at[0]]))
		switch place := pattern[at[0]:at[1]]; place {
		case digits:
			expression.WriteString("[0-9]+")
		case text:
			expression.WriteString("(?s:.*)")
		default:
			var length int
			_, _ = fmt.Sscanf(place, hexadecimal, &length)
			fmt.Fprintf(&expression, "[0-9a-f]{%d}", length)
		}
		last = at[1]
	}
	return regexp.MustCompile("^" + expression.String() + regexp.QuoteMeta(pattern[last:]) + "$").MatchString(said)
}

func brief(value any) string {
	b, _ := json.Marshal(value)
	return string(b[:min(len(b), 100)])
}
