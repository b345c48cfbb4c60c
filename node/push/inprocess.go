package push

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/table"
)

// InProcess is a [Gate] that runs in the calling process without resource limits. The
// child process uses it after applying its limits, and simulations may use it for
// trusted modules. A node never uses it directly.
type InProcess struct {
	// Workers is the number of concurrent simulation workers. Zero means GOMAXPROCS.
	Workers int
	// Loaded, if not nil, is called after the module's bytes have been read.
	Loaded func() error
	// CPUTime is that of [gate.Config].
	CPUTime func() time.Duration
}

var _ Gate = (*InProcess)(nil)

// Admit loads the module in the same way as a node.
func (g *InProcess) Admit(ctx context.Context, job Job) (_ *Admission, err error) {
	wasm, err := g.load(job)
	if err != nil {
		return nil, err
	}
	if table.Is(wasm) {
		return admitTable(wasm)
	}
	host, err := gamelogic.NewHost(ctx, gamelogic.HostConfig{Allow: [][32]byte{job.Digest}})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, host.Close()) }()
	m, err := host.Load(ctx, wasm)
	if errors.Is(err, gamelogic.ErrRefusedModule) {
		_, reason, _ := strings.Cut(err.Error(), gamelogic.ErrRefusedModule.Error()+": ")
		return nil, &Refusal{Stage: string(gate.StageDecode), Reason: "the module cannot be loaded: " + reason}
	}
	if err != nil {
		return nil, err
	}
	version, _ := m.Budget()
	a := &Admission{
		Kind: KindModule, Manifest: m.Manifest(), Profile: string(m.Profile()), MeterVersion: version, FuelPerStep: gamelogic.DefaultFuelPerStep,
	}
	if m.Profile() == gamelogic.ProfileWASI {
		a.FuelPerStep = gamelogic.DefaultWASIFuelPerStep
	}
	return a, nil
}

// admitTable opens a game that is defined by an outcome table. Such a game has no
// code, so it needs no limit on computation (fuel).
func admitTable(file []byte) (*Admission, error) {
	g, err := table.OpenBytes(file)
	if err != nil {
		return nil, &Refusal{Stage: string(gate.StageDecode), Reason: "the table cannot be loaded: " + err.Error()}
	}
	g.Close()
	return &Admission{Kind: KindTable, Manifest: g.Manifest()}, nil
}

// Prove runs the whole check.
func (g *InProcess) Prove(ctx context.Context, job Job, tell func(stage string, done, total uint64)) (*gate.Report, error) {
	wasm, err := g.load(job)
	if err != nil {
		return nil, err
	}
	return gate.Check(ctx, gate.Config{
		Wasm: wasm, PAR: job.PAR, Rounds: job.Rounds, MaxRounds: job.MaxRounds, MarginRTP: job.MarginRTP, Seed: job.Seed, FloorRTP: job.FloorRTP, Workers: g.Workers,
		Budget: job.Budget, CPUTime: g.CPUTime, Resume: job.Resume, Estimate: job.Estimate, Checkpoint: job.Checkpoint,
		Progress: func(stage gate.Stage, done, total uint64) { tell(string(stage), done, total) },
	})
}

// load reads the job's module and verifies its size and digest.
func (g *InProcess) load(job Job) ([]byte, error) {
	f, err := os.Open(job.Module)
	if err != nil {
		return nil, fmt.Errorf("open the module: %w", err)
	}
	most := MaxModuleBytes
	wasm, err := io.ReadAll(io.LimitReader(f, MaxModuleBytes+1))
	if err == nil && table.Is(wasm) {
		most = MaxTableBytes
		var rest []byte
		rest, err = io.ReadAll(io.LimitReader(f, MaxTableBytes-MaxModuleBytes))
		wasm = append(wasm, rest...)
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("read the module: %w", err)
	}
	if len(wasm) > most {
		return nil, fmt.Errorf("the module has more than %d bytes", most)
	}
	if sum := sha256.Sum256(wasm); sum != job.Digest {
		return nil, fmt.Errorf("the module has SHA-256 %x, want %s", sum, hex.EncodeToString(job.Digest[:]))
	}
	if g.Loaded != nil {
		return wasm, g.Loaded()
	}
	return wasm, nil
}
