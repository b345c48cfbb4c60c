package settings

import (
	"encoding/json"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
)

// printSettings prints an analytics.yaml as a release parses it.
const printSettings = `package main

import (
	"encoding/json"
	"os"

	"github.com/edgereel/edgereel/analytics/settings"
)

func main() {
	f, err := settings.Load(os.Args[1])
	if err != nil {
		panic(err)
	}
	if err := json.NewEncoder(os.Stdout).Encode(f); err != nil {
		panic(err)
	}
}
`

// TestReleased_Settings checks that a file with all of a release's keys keeps its meaning.
func TestReleased_Settings(t *testing.T) {
	released.Since(t, released.V030, func(t *testing.T, r released.Release) {
		kept := released.Recorded(t, r, r.File("parsed.json"), func() any { return r.RunOn(t, printSettings, r.File("analytics.yaml")) })
		f, err := Load(r.File("analytics.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		parsed, err := json.Marshal(f)
		if err != nil {
			t.Fatal(err)
		}
		released.Judge(t, released.Differences(kept, released.Decode(t, parsed)), nil)
	})
}
