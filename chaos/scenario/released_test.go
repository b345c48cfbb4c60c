package scenario_test

import (
	"encoding/json"
	"testing"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/testkit/released"
)

// askReleased prints the scenarios of a release and how it parses them.
const askReleased = `package main

import (
	"encoding/json"
	"os"

	"github.com/edgereel/edgereel/chaos/scenario"
)

func main() {
	all := map[string]any{}
	for _, name := range scenario.ReadyNames() {
		s, text, err := scenario.Ready(name)
		if err != nil {
			panic(err)
		}
		all[name] = map[string]any{"text": string(text), "means": s}
	}
	if err := json.NewEncoder(os.Stdout).Encode(all); err != nil {
		panic(err)
	}
}
`

// TestReleased_Scenarios checks that the latest release's scenario files keep their meaning.
func TestReleased_Scenarios(t *testing.T) {
	r := released.Latest()
	kept := released.Recorded(t, r, r.File("parsed.json"), func() map[string]any {
		all, _ := released.Decode(t, r.Run(t, askReleased)).(map[string]any)
		return all
	})
	if len(kept) < 30 {
		t.Errorf("only %d scenarios", len(kept))
	}
	var found []string
	for name, noted := range kept {
		file, _ := noted.(map[string]any)
		text, _ := file["text"].(string)
		s, err := scenario.Parse(name, []byte(text))
		if err != nil {
			t.Error(err)
			continue
		}
		means, err := json.Marshal(s)
		if err != nil {
			t.Fatal(err)
		}
		for _, difference := range released.Differences(file["means"], released.Decode(t, means)) {
			found = append(found, name+": "+difference)
		}
	}
	released.Judge(t, found, map[string]string{})
}
