package push

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/dsse"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
)

const (
	// maxSheetBytes is the maximum size of a PAR sheet.
	maxSheetBytes = 4 << 20
	// tableHead is the number of leading bytes read to distinguish an outcome table
	// from a WebAssembly module.
	tableHead = 64
	// catchUp is how long to wait for a registry record to replicate to this node.
	catchUp = 3 * time.Second
	// keyTries and keyPause limit the wait for a new signing key to replicate.
	keyTries = 10
	keyPause = 100 * time.Millisecond
)

// Sender sends the responses of a push. Send is never called concurrently.
type Sender interface {
	Send(*edgereelv1.PushResponse) error
}

// pushed holds the state of one push in progress.
type pushed struct {
	s      *Service
	req    *edgereelv1.PushRequest
	send   Sender
	caller Caller

	module, envelope, sheet blobs.Digest
	frontEnd                blobs.Digest // zero if there is none
	path                    string
	size                    int64
	par                     []byte
	verified                *dsse.Verified
	admission               *Admission
	hasPayTable             bool
	rejected                bool
	detached                bool // the caller left a check that continues
}

// PushAs checks the uploaded blobs and records the release, within the caller's limits. It streams
// progress, followed by the recorded release. If the push fails, its blobs are deleted unless the
// error indicates that a retry may succeed.
func (s *Service) PushAs(ctx context.Context, caller Caller, req *edgereelv1.PushRequest, send Sender) error {
	p := &pushed{s: s, req: req, send: send, caller: caller}
	if err := p.parse(); err != nil {
		return err
	}
	documents := p.documents()
	for i, what := range []string{"module", "envelope", "PAR sheet", "front end"}[:len(documents)] {
		if !s.mayUse(caller, documents[i]) {
			return blobError(what, blobs.ErrNotFound)
		}
	}
	done := s.keep.use(documents...)
	defer done()
	err := p.run(ctx)
	d := api.DetailOf(err)
	switch {
	case err == nil && !p.rejected:
		return nil
	case err == nil:
	case p.detached:
		return err
	case d.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED:
		s.cfg.Logger.Info("a push was refused", "code", d.GetCode(), "module", req.GetModule(), "person", req.GetPerson())
	default:
		s.cfg.Logger.Warn("a push did not complete", "code", d.GetCode(), "module", req.GetModule(), "error", err, "cause", errors.Unwrap(err))
		return err
	}
	// The push was refused or failed its check. Delete its blobs, even if the caller
	// has disconnected.
	done()
	if err := s.keep.discard(documents...); err != nil {
		s.cfg.Logger.Warn("cannot delete the blobs of a refused push", "error", err)
	}
	return err
}

// documents returns the uploaded blobs.
func (p *pushed) documents() []blobs.Digest {
	documents := []blobs.Digest{p.module, p.envelope, p.sheet}
	if p.frontEnd != (blobs.Digest{}) {
		documents = append(documents, p.frontEnd)
	}
	return documents
}

func (p *pushed) run(ctx context.Context) error {
	if err := p.verify(ctx); err != nil {
		return err
	}
	r, err := p.known()
	if r == nil && err == nil {
		r, err = p.begin(ctx)
	}
	if err != nil {
		return err
	}
	return p.follow(ctx, r)
}

// begin admits a module and returns its recorded release or revision. The voters then check a
// new module in the background.
func (p *pushed) begin(ctx context.Context) (*registry.Release, error) {
	st := p.verified.Statement.Predicate
	existing := p.s.cfg.Registry.State().Release(st.Game, st.Version)
	if err := p.checkBacklog(); err != nil && !p.revises(existing) {
		return nil, err
	}
	select {
	case p.s.running <- struct{}{}:
		defer func() { <-p.s.running }()
	default:
		return nil, api.RefuseFor(retryAfter, "gate_busy", "this node is checking another module")
	}
	if err := p.checkFrontEnd(); err != nil {
		return nil, err
	}
	seed, err := p.seed()
	if err != nil {
		return nil, err
	}
	job := Job{Module: p.path, Digest: p.module, PAR: p.par, Rounds: p.s.cfg.roundsFor(p.req.GetRounds()), MaxRounds: p.s.cfg.MaxRounds, MarginRTP: p.s.cfg.MarginRTP, Seed: seed, FloorRTP: p.s.cfg.FloorRTP}
	if err := p.admit(ctx, job); err != nil {
		return nil, err
	}
	if p.revises(existing) {
		return p.revise(ctx, existing, job)
	}
	if await := p.s.cfg.AwaitTables; await != nil && p.admission.Kind == KindTable {
		if err := await(ctx, p.size); err != nil {
			return nil, err
		}
	}
	draft, seq, err := p.draft(ctx, p.backgroundCheck(seed))
	if api.DetailOf(err).GetCode() == string(registry.CodeVersionExists) {
		// Another node may have accepted the same module, and its record may not have
		// replicated here yet.
		if known := p.awaitKnown(ctx); known != nil {
			return known, nil
		}
	}
	if err != nil {
		return nil, err
	}
	if p.s.cfg.Registry.State().Seq() < seq {
		return nil, registryError(errors.New("the recorded release has not replicated to this node yet"))
	}
	return p.reread(draft)
}

// parse validates the request and parses its digests.
func (p *pushed) parse() error {
	for _, d := range []struct {
		into *blobs.Digest
		name string
		text string
	}{{&p.module, "module", p.req.GetModule()}, {&p.envelope, "envelope", p.req.GetEnvelope()}, {&p.sheet, "par_sheet", p.req.GetParSheet()}} {
		var err error
		if *d.into, err = blobs.ParseDigest(d.text); err != nil {
			return invalid("%s: %s", d.name, err)
		}
	}
	if text := p.req.GetFrontEnd(); text != "" {
		var err error
		if p.frontEnd, err = blobs.ParseDigest(text); err != nil {
			return invalid("front_end: %s", err)
		}
	}
	if strings.TrimSpace(p.req.GetPerson()) == "" {
		return invalid("person is missing: a release must record who pushed it")
	}
	if registry.OfMachine(p.req.GetPerson()) {
		return invalid("%q is a name reserved for the cluster itself", p.req.GetPerson())
	}
	if p.req.GetRounds() > p.s.cfg.MaxRounds {
		return invalid("%d rounds were requested, but this cluster checks at most %d", p.req.GetRounds(), p.s.cfg.MaxRounds)
	}
	return nil
}

// verify reads the uploaded files and checks their sizes and the signature.
func (p *pushed) verify(ctx context.Context) error {
	f, err := p.s.cfg.Blobs.Open(p.module)
	if err != nil {
		return blobError("module", err)
	}
	p.path = f.Name()
	head := make([]byte, tableHead)
	n, readErr := f.ReadAt(head, 0)
	if errors.Is(readErr, io.EOF) {
		readErr = nil
	}
	info, err := f.Stat()
	if err := errors.Join(readErr, err, f.Close()); err != nil {
		return fault("storage_failed", err)
	}
	most := int64(MaxModuleBytes)
	if table.Is(head[:n]) {
		most = table.MaxBytes
	}
	if p.size = info.Size(); p.size > most {
		return api.Refuse("module_too_large", "the module has %d bytes; the limit is %d", p.size, most)
	}
	envelope, err := p.read("envelope", p.envelope, dsse.MaxBytes)
	if err != nil {
		return err
	}
	if p.par, err = p.read("PAR sheet", p.sheet, maxSheetBytes); err != nil {
		return err
	}
	// A key that was just added through another node may not have replicated here yet.
	for try := 0; ; try++ {
		p.verified, err = p.signed(envelope)
		if !errors.Is(err, dsse.ErrUnknownKey) || try == keyTries || !wait.For(ctx, keyPause) {
			break
		}
	}
	if err != nil {
		return envelopeError(err)
	}
	if studio := p.verified.Statement.Predicate.Studio; p.caller.Studio != "" && studio != p.caller.Studio {
		return api.RefuseWithHint("wrong_studio", "Use a token of the studio that signed the module.", "the token is for studio %s, not %s", p.caller.Studio, studio)
	}
	return nil
}

func (p *pushed) signed(envelope []byte) (*dsse.Verified, error) {
	state := p.s.cfg.Registry.State()
	var keys []dsse.Key
	for _, studio := range state.Studios() {
		for _, k := range studio.Keys {
			keys = append(keys, dsse.Key{Studio: studio.Name, Public: k.PublicKey, Revoked: k.Revoked})
		}
	}
	return dsse.VerifyAmong(envelope, dsse.Subject{Module: p.module, ParSheet: p.sheet, FrontEnd: p.frontEnd}, keys)
}

func (p *pushed) read(what string, d blobs.Digest, most int64) ([]byte, error) {
	size, err := p.s.cfg.Blobs.Stat(d)
	if err != nil {
		return nil, blobError(what, err)
	}
	if size > most {
		return nil, api.RefuseWithHint("blob_too_large", "Push another file.", "the %s has %d bytes; the limit is %d", what, size, most)
	}
	b, err := p.s.cfg.Blobs.Read(d)
	if err != nil {
		return nil, blobError(what, err)
	}
	return b, nil
}

func blobError(what string, err error) error {
	if errors.Is(err, blobs.ErrNotFound) {
		return api.Refuse("blob_missing", "the %s is not stored at this node", what)
	}
	return fault("storage_failed", err)
}

// awaitKnown waits briefly for the record of this module to replicate from the
// registry leader. It returns nil if none arrives.
func (p *pushed) awaitKnown(ctx context.Context) *registry.Release {
	for began := time.Now(); time.Since(began) < catchUp; {
		if known, err := p.known(); known != nil || err != nil {
			return known
		}
		if !wait.For(ctx, keyPause/2) {
			return nil
		}
	}
	return nil
}

// known returns the existing release or revision if these files need no new
// check, or nil for a new push. It returns an error if another studio owns the
// game, or if the version exists with another module. The registry would reject
// those too, but only after the module had been compiled.
func (p *pushed) known() (*registry.Release, error) {
	st := p.verified.Statement.Predicate
	state := p.s.cfg.Registry.State()
	g := state.Game(st.Game)
	if g == nil {
		return nil, nil
	}
	if g.Studio != st.Studio {
		return nil, api.RefuseWithHint(string(registry.CodeWrongStudio), "Choose a game id of your own.", "game %s belongs to studio %s", st.Game, g.Studio)
	}
	r := g.Release(st.Version)
	switch {
	case r == nil || r.Replaceable() && !p.repeats(r):
		return nil, nil
	case p.revises(r):
		return state.CurrentRevisionWith(r, p.verified.KeyID, registry.Digest(p.sheet), registry.Digest(p.frontEnd)), nil
	case p.sameFiles(r):
		return r, nil
	}
	return nil, versionExists(r)
}

func versionExists(r *registry.Release) error {
	return api.Refuse("version_exists", "version %s of game %s already exists (%s) with different contents", r.Version, r.Game, r.Phase)
}
