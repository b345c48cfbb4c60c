package dev

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
)

func TestParseRTT(t *testing.T) {
	all, err := parseRTT("eu-west/us-east=80ms,ap-south/eu-west=120.5ms")
	want := []roundTrip{{"eu-west", "us-east", 80 * time.Millisecond}, {"ap-south", "eu-west", 120500 * time.Microsecond}}
	if err != nil || !slices.Equal(all, want) {
		t.Fatalf("%+v, %v", all, err)
	}
	for i, list := range [][]config.Delay{
		{{Node: "us-east-1", OneWayMS: 40}, {Node: "ap-south-1", OneWayMS: 60.25}},
		{{Node: "eu-west-1", OneWayMS: 40}},
		{{Node: "eu-west-1", OneWayMS: 60.25}},
	} {
		if got := delays(all, sites[i]); !slices.Equal(got, list) {
			t.Errorf("%s: %+v, want %+v", sites[i].node, got, list)
		}
	}
	if got := describeRTT(all); got != "eu-west/us-east 80ms, ap-south/eu-west 120.5ms" {
		t.Error(got)
	}
	if all, err := parseRTT(""); err != nil || all != nil {
		t.Errorf("%v, %v", all, err)
	}
}

func TestParseRTT_SaysWhatToDo(t *testing.T) {
	for text, hint := range map[string]string{
		"80ms":                                    "such as eu-west/us-east=80ms",
		"eu-west=80ms":                            "such as eu-west/us-east=80ms",
		"eu-west/us-east":                         "such as eu-west/us-east=80ms",
		"eu-west/us-east=80ms,":                   "such as eu-west/us-east=80ms",
		"eu-west/mars=80ms":                       "use two of eu-west, us-east, ap-south",
		" eu-west/us-east=80ms":                   "use two of eu-west, us-east, ap-south",
		"eu-west/us-east/ap-south=1ms":            "use two of eu-west, us-east, ap-south",
		"eu-west/eu-west=80ms":                    "one region twice",
		"eu-west/us-east=80":                      "with its unit",
		"eu-west/us-east=fast":                    "with its unit",
		"eu-west/us-east=0ms":                     "above 0",
		"eu-west/us-east=-5ms":                    "above 0",
		"eu-west/us-east=3s":                      "at most 2s",
		"eu-west/us-east=1ms,us-east/eu-west=2ms": "one time",
	} {
		if _, err := parseRTT(text); err == nil || !strings.Contains(err.Error(), hint) {
			t.Errorf("%q: %v, want a word about %q", text, err, hint)
		}
	}
}
