package cli

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"io"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic"
)

// maxDrawsPerStep bounds the memory of a step's draw log.
const maxDrawsPerStep = 1 << 20

// roundDraws is `edgereel round draws`.
type roundDraws struct {
	Bound      *uint64 `help:"Scale each draw to the range 0 to N-1 (default: raw 32-bit words)." placeholder:"N"`
	Count      *uint64 `help:"Stop after N draws (default: never)." placeholder:"N"`
	Binary     bool    `help:"Write each draw as 4 little-endian bytes instead of a decimal line."`
	PerStep    int     `help:"Number of draws in each game step." default:"16" placeholder:"N"`
	Seed       string  `help:"First server seed, for a repeatable stream (default: random seeds)." placeholder:"HEX"`
	ClientSeed string  `help:"The player's seed (default: empty)." placeholder:"TEXT"`
}

func (*roundDraws) Help() string {
	return `Derives the draws of a player's rounds with the code that real play uses. Each
round has one step with its own key, and the server seed changes every 10,000 rounds.
With --seed, each seed is the SHA-256 of the one before. As in play, a seed's first
8 bytes are replaced by the name of the algorithm. It needs no cluster.

Exit codes: 0 written, 1 cannot write, 2 usage.

Examples:
  edgereel round draws --binary | dieharder -g 200 -a
  edgereel round draws --bound 37 --per-step 5 --count 1000000 > stops.txt`
}

// Run writes the draws.
func (d *roundDraws) Run(ctx context.Context, std *streams) error {
	stream, err := d.stream()
	if err != nil {
		return err
	}
	return d.write(ctx, std.out, stream)
}

func (d *roundDraws) stream() (*Stream, error) {
	s := &Stream{
		Context: gamelogic.DrawContext{Algorithm: gamelogic.AlgorithmSeedsAndStep, ClientSeed: []byte(d.ClientSeed)},
		PerStep: d.PerStep, Bound: *cmp.Or(d.Bound, new(uint64)),
	}
	switch {
	case d.Bound != nil && s.Bound == 0:
		return nil, usage("--bound must be at least 1")
	case d.Binary && s.Bound > 1<<32:
		return nil, usage("draws of that bound do not fit in 4 bytes: omit --binary")
	case d.PerStep < 1 || d.PerStep > maxDrawsPerStep:
		return nil, usage("--per-step must be 1 to %d", maxDrawsPerStep)
	case len(d.ClientSeed) > gamelogic.MaxClientSeed:
		return nil, usage("--client-seed may have at most %d bytes", gamelogic.MaxClientSeed)
	case d.Seed != "":
		seed, err := hex.DecodeString(d.Seed)
		if err != nil || len(seed) != len(s.Seed) {
			return nil, usage("--seed needs 64 hexadecimal digits")
		}
		s.Seed = (*[32]byte)(seed)
	}
	return s, nil
}

func (d *roundDraws) write(ctx context.Context, to io.Writer, stream *Stream) error {
	out, encoded := bufio.NewWriterSize(to, 64<<10), []byte{}
	for n := uint64(0); (d.Count == nil || n < *d.Count) && ctx.Err() == nil; n++ {
		value, err := stream.Next()
		if err != nil {
			return err
		}
		if d.Binary {
			encoded = binary.LittleEndian.AppendUint32(encoded[:0], uint32(value))
		} else {
			encoded = append(strconv.AppendUint(encoded[:0], value, 10), '\n')
		}
		if _, err := out.Write(encoded); err != nil {
			return err
		}
	}
	return cmp.Or(out.Flush(), ctx.Err())
}
