package tune

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
)

// This file exchanges messages with the program in sdk/rust/sampler. A message is a line of text
// and some lists. A list is its length and then its numbers, all as little-endian float64.

// request asks for one replicate of a mode.
type request struct {
	mode   *mode
	seed   uint64
	names  string      // the name of each share's table
	shares [][]float64 // for each variant
}

// response is one replicate of a mode.
type response struct {
	unknownTables string
	replicate
	states, levels []float64 // see states.rs and walk.rs
}

type replicate struct {
	means []float64 // each variant's mean win
	sums  []float64 // see tally.rs
}

// mostNumbers limits a list, in case the game writes to the sampler's output.
const mostNumbers = 1 << 24

func exchange(sampler *bufio.ReadWriter, r request) (response, error) {
	m := r.mode
	head := []float64{float64(m.ID), float64(m.action), float64(m.stake), float64(r.seed >> 32), float64(r.seed & (1<<32 - 1)), math.Floor(m.size / float64(len(r.shares))), float64(len(r.shares))}
	_, err := fmt.Fprintln(sampler, r.names)
	for _, list := range append([][]float64{head, m.edges, m.planner.plans, m.planner.levelRepeats[:]}, r.shares...) {
		err = errors.Join(err, binary.Write(sampler, binary.LittleEndian, append([]float64{float64(len(list))}, list...)))
	}
	if err != nil || sampler.Flush() != nil {
		return response{}, io.ErrClosedPipe
	}
	var out response
	for marked := false; !marked; {
		line, err := sampler.ReadString('\n')
		if err != nil {
			return response{}, err
		}
		out.unknownTables, marked = strings.CutPrefix(strings.TrimSuffix(line, "\n"), "\x01")
	}
	for _, list := range []*[]float64{&out.means, &out.sums, &out.states, &out.levels} {
		if *list, err = readList(sampler); err != nil {
			return response{}, err
		}
	}
	return out, nil
}

func readList(r io.Reader) ([]float64, error) {
	var length float64
	if err := binary.Read(r, binary.LittleEndian, &length); err != nil {
		return nil, err
	}
	if !(length >= 0 && length <= mostNumbers) {
		return nil, fmt.Errorf("the sampler sent a list of %g numbers", length)
	}
	list := make([]float64, int(length))
	return list, binary.Read(r, binary.LittleEndian, list)
}
