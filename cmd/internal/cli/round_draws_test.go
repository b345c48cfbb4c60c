package cli

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

var drawsSeed = [32]byte{31: 1}

func drawsCommand(seed [32]byte, flags string) []string {
	return strings.Fields(fmt.Sprintf("round draws --seed %x %s", seed, flags))
}

func TestRoundDraws_ScalesItsRawWords(t *testing.T) {
	raw := outputOf(t, drawsCommand(drawsSeed, "--count 100 --binary")...)
	var want strings.Builder
	for word := range slices.Chunk([]byte(raw), 4) {
		fmt.Fprintln(&want, uint64(binary.LittleEndian.Uint32(word))*37>>32)
	}
	if got := outputOf(t, drawsCommand(drawsSeed, "--count 100 --bound 37")...); len(raw) != 400 || got != want.String() {
		t.Errorf("%d raw bytes scale to %q, but the command printed %q", len(raw), &want, got)
	}
}

func TestRoundDraws_NoSessionRepeatsAnother(t *testing.T) {
	const flags = "--per-step 1 --count 20000 --bound 18446744073709551615"
	var all []string
	for _, args := range [][]string{drawsCommand(drawsSeed, flags), strings.Fields("round draws " + flags), strings.Fields("round draws " + flags)} {
		all = append(all, strings.Fields(outputOf(t, args...))...)
	}
	slices.Sort(all)
	if distinct := len(slices.Compact(all)); distinct != 60_000 {
		t.Errorf("%d of 60,000 draws are distinct", distinct)
	}
}

func TestRoundDraws_Usage(t *testing.T) {
	for _, flags := range []string{"--bound 0", "--binary --bound 4294967297", "--per-step 0", "--seed 12", "--client-seed " + strings.Repeat("x", 65)} {
		if code := Main(t.Context(), strings.Fields("round draws --count 1 "+flags), nil, io.Discard, io.Discard); code != ExitUsage {
			t.Errorf("%s: exit code %d", flags, code)
		}
	}
}

// moduloBias plants the classic fault of scaling: it reduces each word with a remainder.
type moduloBias struct{ io.Writer }

func (m moduloBias) Write(words []byte) (int, error) {
	var biased []byte
	for word := range slices.Chunk(words, 4) {
		biased = binary.LittleEndian.AppendUint32(biased, binary.LittleEndian.Uint32(word)%0xff000000)
	}
	return m.Writer.Write(biased)
}

// dieharder pipes the command into one of dieharder's tests, and returns the report.
func dieharder(t *testing.T, test, flags string, biased bool) string {
	t.Helper()
	read, write := io.Pipe()
	var out io.Writer = write
	if biased {
		out = moduloBias{write}
	}
	var command sync.WaitGroup
	defer command.Wait()
	defer read.Close()
	command.Go(func() {
		defer write.Close()
		Main(t.Context(), drawsCommand(sha256.Sum256([]byte(test)), "--binary "+flags), nil, out, io.Discard)
	})
	battery := exec.CommandContext(t.Context(), "dieharder", "-g", "200", "-S", "1", "-d", test)
	battery.Stdin = read
	report, err := battery.CombinedOutput()
	if err != nil {
		t.Fatalf("dieharder: %v\n%s", err, report)
	}
	t.Logf("%s\n%s", flags, report)
	return string(report)
}

// The seeds are fixed, so the verdicts never vary. A perfect generator gets WEAK in one of a hundred.
func TestLong_Dieharder(t *testing.T) {
	tier.Long(t)
	if _, err := exec.LookPath("dieharder"); err != nil {
		stop := t.Skipf
		if os.Getenv("EDGEREEL_TOOLCHAINS") == "required" {
			stop = t.Fatalf
		}
		stop("%v: run tools/install-dieharder.sh", err)
	}
	const birthdays, countOnes, parkingLot, runs, monobit, serial = "0", "8", "10", "15", "100", "102"
	for flags, tests := range map[string][]string{
		"":                   {birthdays, countOnes, parkingLot, runs, monobit, serial},
		"--per-step 5":       {runs},
		"--bound 4294967295": {monobit},
	} {
		for _, test := range tests {
			if report := dieharder(t, test, flags, false); strings.Contains(report, "FAILED") || !strings.Contains(report, "PASSED") {
				t.Errorf("test %s did not pass with the flags %q", test, flags)
			}
		}
	}
	if !strings.Contains(dieharder(t, monobit, "", true), "FAILED") {
		t.Error("a biased stream did not fail")
	}
}
