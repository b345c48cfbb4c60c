package flags_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/cmd/internal/flags"
)

type integers struct {
	Argument int `arg:"" optional:""`
	Amount   int64
	Small    uint8
	Limit    *int64
	List     []uint32
	ByName   map[string]int32
	Wait     time.Duration
}

func parse(line string) (got integers, err error) {
	_, err = kong.Must(&got, flags.Durations(), flags.Integers()).Parse(strings.Fields(line))
	return got, err
}

func TestIntegers_AreDecimal(t *testing.T) {
	got, err := parse("010 --amount=-0000250000 --small 0255 --limit 09 --list 010,020 --by-name a=010 --wait 1d")
	if err != nil {
		t.Fatal(err)
	}
	const want = "10 -250000 255 9 [10 20] map[a:10] 24h0m0s"
	if text := fmt.Sprint(got.Argument, got.Amount, got.Small, *got.Limit, got.List, got.ByName, got.Wait); text != want {
		t.Errorf("got %s, want %s", text, want)
	}
	for _, line := range []string{
		"0x10", "--amount 0b11", "--amount 1_000", "--amount 25.00", "--amount 1e3", "--amount=", "--amount 9223372036854775808", "--small 256", "--small=-1", "--list 1,0o7",
	} {
		if _, err := parse(line); err == nil {
			t.Errorf("%s is accepted", line)
		}
	}
}
