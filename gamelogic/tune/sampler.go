package tune

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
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
	traced bool        // asks for a list of plain rounds instead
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
	// maxWinWeights has the sums of the weights, and of their squares, of the rounds that reached the maximum win.
	maxWinWeights []float64
}

// tracedStep is a step of a plain round, see trace.rs.
type tracedStep struct {
	seed uint64 // of its draws
	win  int64
	next int64 // the id of the next action, or -1 at the end of the round
}

// mostNumbers limits a list, in case the game writes to the sampler's output.
const mostNumbers = 1 << 24

// sample asks for a replicate.
func sample(sampler *bufio.ReadWriter, r request) (out response, err error) {
	out.unknownTables, err = exchange(sampler, r, &out.means, &out.sums, &out.maxWinWeights, &out.states, &out.levels)
	return out, err
}

// trace asks for the steps of some whole rounds.
func trace(sampler *bufio.ReadWriter, r request) ([]tracedStep, error) {
	r.traced = true
	var list []float64
	if _, err := exchange(sampler, r, &list); err != nil {
		return nil, err
	}
	if len(list) == 0 || len(list)%4 != 0 {
		return nil, fmt.Errorf("the sampler sent a trace of %d numbers", len(list))
	}
	var steps []tracedStep
	for x := range slices.Chunk(list, 4) {
		steps = append(steps, tracedStep{seed: uint64(x[0])<<32 | uint64(x[1]), win: int64(x[2]), next: int64(x[3])})
	}
	return steps, nil
}

// exchange sends a request, fills the lists from the response, and returns its text.
func exchange(sampler *bufio.ReadWriter, r request, lists ...*[]float64) (text string, err error) {
	m := r.mode
	traced := 0.0
	if r.traced {
		traced = 1
	}
	head := []float64{
		float64(m.ID), float64(m.action), float64(m.stake), float64(r.seed >> 32), float64(r.seed & (1<<32 - 1)),
		m.openings(len(r.shares)), float64(len(r.shares)), traced,
	}
	_, err = fmt.Fprintln(sampler, r.names)
	for _, list := range append([][]float64{head, m.edges, m.planner.plans, m.planner.levelRepeats[:]}, r.shares...) {
		err = errors.Join(err, binary.Write(sampler, binary.LittleEndian, append([]float64{float64(len(list))}, list...)))
	}
	if err != nil || sampler.Flush() != nil {
		return "", io.ErrClosedPipe
	}
	for marked := false; !marked; {
		line, err := sampler.ReadString('\n')
		if err != nil {
			return "", err
		}
		text, marked = strings.CutPrefix(strings.TrimSuffix(line, "\n"), "\x01")
	}
	for _, list := range lists {
		if *list, err = readList(sampler); err != nil {
			return "", err
		}
	}
	return text, nil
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
