package config

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// liveKeys lists the configuration keys that can be changed without a restart.
var liveKeys = []string{"cors.allowed_origins", "limits.burst", "limits.rate_per_second", "seamless_wallets", "telemetry.log_level"}

// isLive reports whether a key is in liveKeys or in the traffic section, all of which is live.
func isLive(key string) bool {
	return slices.Contains(liveKeys, key) || strings.HasPrefix(key, "traffic.")
}

// Change holds the old and new value of a key, each encoded as JSON.
type Change struct {
	Key  string `json:"key"`
	From string `json:"from"`
	To   string `json:"to"`
	Live bool   `json:"live"` // the change takes effect without a restart
}

// Changes returns the settings that differ between this configuration and a new one.
// Lists are compared as a whole.
func (c Config) Changes(next Config) []Change {
	return changes("", reflect.ValueOf(c), reflect.ValueOf(next))
}

func changes(prefix string, from, to reflect.Value) (all []Change) {
	for i := range from.NumField() {
		key, a, b := prefix+from.Type().Field(i).Tag.Get("koanf"), from.Field(i), to.Field(i)
		if a.Kind() == reflect.Struct {
			all = append(all, changes(key+".", a, b)...)
		} else if was, is := shown(a), shown(b); was != is {
			all = append(all, Change{key, was, is, isLive(key)})
		}
	}
	return all
}

func shown(v reflect.Value) string {
	text, err := json.Marshal(v.Interface())
	if err != nil {
		return fmt.Sprint(v) // JSON cannot encode infinity
	}
	if string(text) == "null" {
		return "[]"
	}
	return string(text)
}
