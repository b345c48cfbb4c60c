package push

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
)

func (p *pushed) seed() (uint64, error) {
	var b [8]byte
	if _, err := io.ReadFull(p.s.cfg.Rand, b[:]); err != nil {
		return 0, fault("no_randomness", fmt.Errorf("draw the check's seed: %w", err))
	}
	return binary.BigEndian.Uint64(b[:]), nil
}

// admit starts the module and checks that its manifest matches the signed statement
// and the PAR sheet.
func (p *pushed) admit(ctx context.Context, job Job) error {
	var a *Admission
	var err error
	p.withProgress(ctx, "admission", func(ctx context.Context, _ func(string, uint64, uint64)) {
		if a, err = p.s.cfg.Gate.Admit(ctx, job); err != nil && ctx.Err() != nil {
			err = gateError(ctx, err)
		}
	})
	if refusal := (*Refusal)(nil); errors.As(err, &refusal) {
		return api.Refuse("module_refused", "%s", refusal.Reason)
	}
	if err != nil {
		return gateError(ctx, err)
	}
	p.admission = a
	m, st := a.Manifest, p.verified.Statement.Predicate
	for _, x := range [][3]string{
		{"game", m.ID, st.Game}, {"version", m.Release, st.Version}, {"family", m.Family, st.Family}, {"variant", m.Variant, st.Variant},
	} {
		if x[1] != x[2] {
			return api.Refuse("manifest_mismatch", "the module's manifest has %s %q, but the signed statement has %q", x[0], x[1], x[2])
		}
	}
	sheet, err := gate.ParsePAR(p.par)
	if err != nil {
		return api.Refuse("sheet_malformed", "the PAR sheet: %s", err)
	}
	if sheet.ID != m.ID || sheet.Release != m.Release {
		return api.RefuseWithHint("sheet_mismatch", "Push the sheet of this version.", "the PAR sheet is for %s %s, but the module is %s %s", sheet.ID, sheet.Release, m.ID, m.Release)
	}
	return p.checkRules(sheet.Rules)
}

// gateError returns the API error for a check that ended without a verdict. An error
// that already has an API code is returned unchanged.
func gateError(ctx context.Context, err error) error {
	if api.DetailOf(err).GetCode() != "" {
		return err
	}
	if ctx.Err() != nil {
		return api.Refuse("check_stopped", "the check was stopped before it finished: %w", opaque{err})
	}
	return fault("check_failed", err)
}

// draft records the release as a draft and returns it with the registry's sequence number.
func (p *pushed) draft(ctx context.Context, check *registry.Check) (*registry.Release, uint64, error) {
	id, err := p.s.cfg.Registry.NewID()
	if err != nil {
		return nil, 0, fault("no_randomness", err)
	}
	r := registry.Declared(p.admission.Manifest)
	r.Studio, r.KeyID, r.Kind = p.verified.Statement.Predicate.Studio, p.verified.KeyID, p.admission.Kind
	r.Module, r.ModuleBytes, r.Envelope, r.ParSheet = registry.Digest(p.module), p.size, registry.Digest(p.envelope), registry.Digest(p.sheet)
	r.FrontEnd, r.Check = registry.Digest(p.frontEnd), check
	r.Profile, r.MeterVersion, r.FuelPerStep = p.admission.Profile, p.admission.MeterVersion, uint64(p.admission.FuelPerStep)
	res, err := p.s.cfg.Registry.Submit(ctx, registry.Op{ID: id, Actor: p.caller.Holder, Person: p.req.GetPerson(), Draft: &registry.DraftOp{Release: r}})
	if err != nil {
		return nil, 0, registryError(err)
	}
	r.Attempt, r.Pusher = id, p.req.GetPerson()
	return &r, res.Seq, nil
}

// progress is one progress update from a check.
type progress struct {
	stage       string
	done, total uint64
}

// withProgress runs the given function in a new goroutine and streams its progress to
// the client. It repeats the last update every two seconds as a keepalive. If a send
// fails, it cancels the function's context.
func (p *pushed) withProgress(ctx context.Context, stage string, work func(context.Context, func(string, uint64, uint64))) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	told, ended := make(chan progress, 1), make(chan struct{})
	go func() {
		defer close(ended)
		work(ctx, func(stage string, done, total uint64) {
			select {
			case told <- progress{stage, done, total}:
			default: // drop this update; the previous one has not been sent yet
			}
		})
	}()
	tick := time.NewTicker(tellEvery)
	defer tick.Stop()
	last := progress{stage: stage}
	for listening := true; ; {
		if listening && p.send.Send(&edgereelv1.PushResponse{Stage: last.stage, Done: last.done, Total: last.total}) != nil {
			listening = false
			cancel() // the caller is gone; the next push restarts the work
		}
		select {
		case last = <-told:
		case <-tick.C:
		case <-ended:
			return
		}
	}
}
