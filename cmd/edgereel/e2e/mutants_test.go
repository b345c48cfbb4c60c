package e2e

import (
	"bytes"
	"os"
	"regexp"
	"testing"
)

// TestProgram_WithoutMutants looks for the seeded faults of chaos/sim/mutants in
// the ordinary program: neither a switch nor what one would call may be there.
func TestProgram_WithoutMutants(t *testing.T) {
	binary, err := os.ReadFile(program(t))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(binary, []byte("edgereel/wallet.(*Shard).Apply")) {
		t.Fatal("the program does not tell the names of its functions: this test would prove nothing")
	}
	if found := regexp.MustCompile(`edgereel/[a-z/]+\.[mM]utant[A-Za-z]*`).FindAll(binary, 3); found != nil {
		t.Errorf("the program has seeded faults: %s", found)
	}
}
