package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestRulesFollowFromDesigns(t *testing.T) {
	designs, err := filepath.Glob("../*/design.json")
	if err != nil || len(designs) == 0 {
		t.Fatalf("no designs: %v", err)
	}
	for _, design := range designs {
		dir := filepath.Dir(design)
		want, err := rulesOf(dir)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(filepath.Join(dir, "rules.json")); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s/rules.json is out of date: run go run ./games/parsheet", dir)
		}
	}
}
