package api

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var capital = regexp.MustCompile(`[A-Z]`)

// KeysTurnedOff returns the keys that are 0, false or [] in a decoded profile or catalogue, sorted
// and named as in SetBrandRequest.allow_removal. A message cannot tell them from omitted keys.
func KeysTurnedOff(document any) []string {
	return slices.Sorted(slices.Values(keysTurnedOff("", document)))
}

func keysTurnedOff(prefix string, value any) (keys []string) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			if item, ok := item.(map[string]any); ok {
				id := cmp.Or(item["game"], item["id"], item["currency"])
				keys = append(keys, keysTurnedOff(fmt.Sprintf("%s%.128s/", prefix, fmt.Sprint(id)), item)...)
			}
		}
	case map[string]any:
		for key, item := range value {
			key = strings.ToLower(capital.ReplaceAllString(key, "_$0"))
			if isOff(item) {
				keys = append(keys, prefix+key)
			}
			keys = append(keys, keysTurnedOff(prefix+key+"/", item)...)
		}
	}
	return keys
}

// isOff also knows YAML's other words for false, which an untyped decoder leaves as text.
func isOff(value any) bool {
	if list, isList := value.([]any); isList {
		return len(list) == 0
	}
	return slices.Contains([]string{"0", "false", "no", "n", "off"}, strings.ToLower(fmt.Sprint(value)))
}
