package push

import (
	"context"
	"crypto/sha256"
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
	wasm, file, err := g.load(ctx, job)
	if err != nil {
		return nil, err
	}
	if file != nil {
		defer func() { _ = file.Close() }() // only read
		return admitTable(file)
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
func admitTable(file *table.File) (*Admission, error) {
	g, err := file.Game()
	if errors.Is(err, table.ErrUnreadable) {
		return nil, err
	}
	if err != nil {
		return nil, &Refusal{Stage: string(gate.StageDecode), Reason: "the table cannot be loaded: " + err.Error()}
	}
	g.Close()
	return &Admission{Kind: KindTable, Manifest: g.Manifest()}, nil
}

// Prove runs the whole check.
func (g *InProcess) Prove(ctx context.Context, job Job, tell func(stage string, done, total uint64)) (*gate.Report, error) {
	wasm, file, err := g.load(ctx, job)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read
	return gate.Check(ctx, gate.Config{
		Wasm: wasm, Table: file, PAR: job.PAR, Rounds: job.Rounds, MaxRounds: job.MaxRounds, MarginRTP: job.MarginRTP, Seed: job.Seed, FloorRTP: job.FloorRTP, Workers: g.Workers,
		Budget: job.Budget, CPUTime: g.CPUTime, Resume: job.Resume, Estimate: job.Estimate, Checkpoint: job.Checkpoint,
		Progress: func(stage gate.Stage, done, total uint64) { tell(string(stage), done, total) },
	})
}

// ComparePayTable compares the pay table in the job's PAR sheet with the module's wins.
func (g *InProcess) ComparePayTable(ctx context.Context, job Job) (*gate.Report, error) {
	wasm, file, err := g.load(ctx, job)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read
	return gate.ComparePayTable(ctx, gate.Config{Wasm: wasm, Table: file, PAR: job.PAR})
}

// load reads the job's module or opens its table, and verifies the digest.
func (g *InProcess) load(ctx context.Context, job Job) (wasm []byte, file *table.File, err error) {
	var digest [32]byte
	if !table.IsFile(job.Module) {
		wasm, err = readModule(job.Module)
		digest = sha256.Sum256(wasm)
	} else if file, err = table.OpenFile(ctx, job.Module); err == nil {
		digest = file.Digest()
	}
	if err == nil && digest != job.Digest {
		err = fmt.Errorf("the module has SHA-256 %x, want %x", digest, job.Digest)
	}
	if err == nil && g.Loaded != nil {
		err = g.Loaded()
	}
	if err != nil {
		return nil, nil, errors.Join(err, file.Close())
	}
	return wasm, file, nil
}

func readModule(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open the module: %w", err)
	}
	wasm, err := io.ReadAll(io.LimitReader(f, MaxModuleBytes+1))
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("read the module: %w", err)
	}
	if len(wasm) > MaxModuleBytes {
		return nil, fmt.Errorf("the module has more than %d bytes", MaxModuleBytes)
	}
	return wasm, nil
}
