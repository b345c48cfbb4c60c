package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/node/releases/canary"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/node/releases/review"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// commitTimeout is shorter than a client's attempt, so that the client learns why a change failed.
const commitTimeout = 5 * time.Second

// StudioService implements the studio API on any node. It forwards changes to the
// registry's leader and downloads missing blobs from other nodes.
type StudioService struct {
	*push.Service // handles module uploads

	Registry     *registry.Service
	Releases     *releases.Service
	Blobs        *blobs.Store
	Tallies      *Tallies
	Distribution Distribution
	Log          *slog.Logger
	// Progress returns the progress of a release's check, or nil if none is running.
	Progress func(*registry.Release) *edgereelv1.CheckProgress
	// ByToken reports whether the cluster is meant to require approvals by token.
	ByToken func() bool
	Returns brands.Returns
}

var _ edgereelv1connect.StudioServiceHandler = (*StudioService)(nil)

// blobChunkBytes is the maximum amount of data in one GetBlob response.
const blobChunkBytes = 512 << 10

// Push checks an uploaded module and records it as a release.
func (s *StudioService) Push(ctx context.Context, req *edgereelv1.PushRequest, stream edgereelv1connect.StudioServicePushServerStream) error {
	s.Registry.CatchUp(ctx) // the signing key may have just been added
	if err := s.awaitPolicy(); err != nil {
		return err
	}
	return s.PushAs(ctx, callerOf(ctx, s.Registry.State()), req, stream)
}

// awaitPolicy refuses a push or an approval while this node's configuration requires tokens
// and the registry has not recorded that yet.
func (s *StudioService) awaitPolicy() error {
	if s.ByToken() && !s.Registry.State().RequiresTokens() {
		return api.Refuse("not_activated", "the registry has not switched to approvals by token yet")
	}
	return nil
}

// UploadChunk stores one chunk of a blob, within the quota of the caller's studio.
func (s *StudioService) UploadChunk(ctx context.Context, req *edgereelv1.UploadChunkRequest) (*edgereelv1.UploadChunkResponse, error) {
	return s.UploadChunkAs(callerOf(ctx, s.Registry.State()), req)
}

// submit commits an operation to the registry and converts a failure to an API error.
func (s *StudioService) submit(ctx context.Context, op registry.Op) error {
	if registry.OfMachine(op.Person) {
		return api.RefuseWithHint("invalid", "Use the name of the person making the request.", "%q is reserved for the cluster's own actions", op.Person)
	}
	op.Actor = gateway.ClaimsOf(ctx).Holder()
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_, err := s.Registry.Submit(ctx, op)
	var refusal *registry.Refusal
	var undecided *registry.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &refusal) && refusal.Code == registry.CodeInvalid:
		return api.RefuseWithHint("invalid", refusal.Hint, "%s", refusal.Text)
	case refusal != nil:
		return api.RefuseByRegistry(string(refusal.Code), refusal.Hint, refusal.Text)
	case errors.As(err, &undecided) && undecided.Effect == wallet.NotAppliedRetryable:
		s.Log.WarnContext(ctx, "registry operation was not applied", "error", err)
		return api.Refuse("registry_unavailable", "the registry has no leader that this node can reach")
	}
	s.Log.WarnContext(ctx, "the outcome of a registry operation is unknown", "error", err)
	return api.Refuse("registry_undecided", "the registry did not confirm whether the request was applied")
}

// AddStudioKey registers a studio's signing key.
func (s *StudioService) AddStudioKey(ctx context.Context, req *edgereelv1.AddStudioKeyRequest) (*edgereelv1.AddStudioKeyResponse, error) {
	err := s.submit(ctx, registry.Op{
		Person: req.GetPerson(), Reason: req.GetReason(), AddKey: &registry.AddKey{Studio: req.GetStudio(), PublicKey: req.GetPublicKey()},
	})
	if err != nil {
		return nil, err
	}
	return &edgereelv1.AddStudioKeyResponse{Studio: studioMessage(s.Registry.State().Studio(req.GetStudio()))}, nil
}

// RevokeStudioKey revokes a studio's signing key.
func (s *StudioService) RevokeStudioKey(ctx context.Context, req *edgereelv1.RevokeStudioKeyRequest) (*edgereelv1.RevokeStudioKeyResponse, error) {
	err := s.submit(ctx, registry.Op{
		Person: req.GetPerson(), Reason: req.GetReason(), RevokeKey: &registry.RevokeKey{Studio: req.GetStudio(), KeyID: req.GetKeyId()},
	})
	if err != nil {
		return nil, err
	}
	return &edgereelv1.RevokeStudioKeyResponse{Studio: studioMessage(s.Registry.State().Studio(req.GetStudio()))}, nil
}

// latest returns the registry's state after catching up with all acknowledged changes.
func (s *StudioService) latest(ctx context.Context) *registry.State {
	s.Registry.CatchUp(ctx)
	return s.Registry.State()
}

// ListStudios returns the studios that the caller may see, with their keys.
func (s *StudioService) ListStudios(ctx context.Context, _ *edgereelv1.ListStudiosRequest) (*edgereelv1.ListStudiosResponse, error) {
	res := &edgereelv1.ListStudiosResponse{}
	state := s.latest(ctx)
	visible := visibleStudios(ctx, state)
	for _, st := range state.Studios() {
		if visible(st.Name) {
			res.Studios = append(res.Studios, studioMessage(st))
		}
	}
	return res, nil
}

func studioMessage(st *registry.Studio) *edgereelv1.Studio {
	if st == nil {
		return nil
	}
	m := &edgereelv1.Studio{Studio: st.Name}
	for _, k := range st.Keys {
		state := "active"
		if k.Revoked {
			state = "revoked"
		}
		m.Keys = append(m.Keys, &edgereelv1.StudioKey{
			KeyId: k.ID, PublicKey: k.PublicKey, State: state, Reason: k.Reason, AddedAtMs: k.AddedMS, RevokedAtMs: k.RevokedMS,
		})
	}
	return m
}

// ListReleases returns the releases of one game, or of all games.
func (s *StudioService) ListReleases(ctx context.Context, req *edgereelv1.ListReleasesRequest) (*edgereelv1.ListReleasesResponse, error) {
	state := s.latest(ctx)
	res := &edgereelv1.ListReleasesResponse{RegistrySeq: state.Seq()}
	list := visibleReleases(ctx, state, req.GetGame())
	if game := req.GetGame(); game != "" && len(list) == 0 {
		return nil, unknownRelease(game, "")
	}
	list = slices.DeleteFunc(list, func(r *registry.Release) bool { return r.Game < req.GetFromGame() })
	for i, r := range list {
		if page := int(req.GetPageReleases()); page > 0 && i >= page && r.Game != list[i-1].Game {
			res.NextGame = r.Game
			break
		}
		m := releaseMessage(state, r)
		m.Check = s.Progress(r)
		res.Releases = append(res.Releases, m)
	}
	return res, nil
}

func unknownRelease(game, version string) error {
	code, what := registry.CodeUnknownGame, fmt.Sprintf("there is no release of a game %q", game)
	if version != "" {
		code, what = registry.CodeUnknownVersion, fmt.Sprintf("there is no release %q of a game %q", version, game)
	}
	return api.RefuseWithHint(string(code), "List the releases.", "%s", what)
}

func releaseMessage(state *registry.State, r *registry.Release) *edgereelv1.Release {
	m := push.Message(r, state.Seq())
	others := state.Succession(r)
	m.Etag = state.ETag(r)
	m.LiveVersion = others.Live
	m.PreviousVersion = others.Previous
	m.SkippedVersion = others.Skipped
	if r.Revises() != "" {
		m.Review = review.OfRevision(state, r)
	} else {
		m.Pinned = !r.InPlay() && state.TakesRounds(r)
	}
	return m
}

// GetRelease returns a release, and the versions of its game that each shard runs. Shards
// store nothing about a revision.
func (s *StudioService) GetRelease(ctx context.Context, req *edgereelv1.GetReleaseRequest) (*edgereelv1.GetReleaseResponse, error) {
	state := s.latest(ctx)
	r := state.ReleaseOrRevision(req.GetGame(), req.GetVersion())
	if r == nil || !visibleStudios(ctx, state)(r.Studio) {
		return nil, unknownRelease(req.GetGame(), req.GetVersion())
	}
	m, sheets := releaseMessage(state, r), review.Sheets{Blobs: s.Blobs, Fetch: s.Releases.Ensure, Log: s.Log}
	if r.Revises() != "" {
		sheets.AddChanges(ctx, state, r, m.GetReview())
		return &edgereelv1.GetReleaseResponse{Release: m}, nil
	}
	shards, silent := releasesIn(s.Tallies.Tallies(ctx, req.GetGame()), req.GetGame(), s.Tallies.Roster.Shards())
	m.Check = s.Progress(r)
	res := &edgereelv1.GetReleaseResponse{Release: m, Shards: shards, SilentShards: silent}
	if req.GetWithoutReview() {
		return res, nil
	}
	if report := s.Report(ctx, r); report != nil {
		m.Review = review.Of(state.Game(r.Game), r, report)
		s.addJackpots(ctx, state, r, m.GetReview())
		sheets.AddChanges(ctx, state, r, m.GetReview())
	}
	return res, nil
}

// addJackpots shows an approver what operators' pools add to a release's RTP. A studio may not
// read their settings.
func (s *StudioService) addJackpots(ctx context.Context, state *registry.State, r *registry.Release, m *edgereelv1.ReleaseReview) {
	if callerOf(ctx, state).Tenant != "" && !gateway.ClaimsOf(ctx).AuditsCluster() {
		return
	}
	lines, err := s.Returns.CheckRelease(ctx, state, r)
	if m.Shown = append(m.Shown, lines...); err != nil && r.Phase != registry.Live {
		m.Warnings = append(m.Warnings, "the release cannot go into play until its RTP with every jackpot is known to be at most 100%")
	}
}

// checkJackpots refuses to move a release towards play if a pool would raise its RTP above 100%.
func (s *StudioService) checkJackpots(ctx context.Context, move *registry.Move) (err error) {
	state := s.Registry.State()
	if r := state.Release(move.Game, move.Version); r != nil && slices.Contains([]registry.Phase{registry.Approved, registry.Canary, registry.Live}, move.To) {
		_, err = s.Returns.CheckRelease(ctx, state, r)
	}
	return err
}

// releasesIn returns the versions of a game that each shard runs. If some shards have
// the game and others do not yet, the others get an empty entry, so that `promote
// --wait` waits for them. The second result lists the shards whose leader did not
// respond.
func releasesIn(replies []*edgereelv1.TalliesReply, game string, shards []placement.Shard) (list []*edgereelv1.ShardRelease, silent []uint32) {
	newest := canary.Newest{}
	var answered []uint32
	for _, reply := range replies {
		answered = append(answered, reply.GetLedShards()...)
		newest.Take(reply, game)
	}
	for _, t := range newest {
		list = append(list, t.GetRelease())
	}
	for _, shard := range shards {
		switch {
		case newest[shard.ID] != nil:
		case !slices.Contains(answered, shard.ID):
			silent = append(silent, shard.ID)
		case len(newest) > 0:
			list = append(list, &edgereelv1.ShardRelease{Shard: shard.ID})
		}
	}
	slices.SortFunc(list, func(a, b *edgereelv1.ShardRelease) int { return cmp.Compare(a.GetShard(), b.GetShard()) })
	slices.Sort(silent)
	return list, silent
}

// GetBlob returns a chunk of a release's signature envelope, PAR sheet, front end or
// check report. A module is the studio's property, so only its owners and auditors get it.
func (s *StudioService) GetBlob(ctx context.Context, req *edgereelv1.GetBlobRequest) (*edgereelv1.GetBlobResponse, error) {
	digest, err := blobs.ParseDigest(req.GetDigest())
	if err != nil {
		return nil, api.Refuse("invalid", "%s", err.Error())
	}
	module := mayReadModule(ctx, s.Registry.State(), registry.Digest(digest))
	if !module && !isDocument(ctx, s.Registry.State(), registry.Digest(digest)) && !isDocument(ctx, s.latest(ctx), registry.Digest(digest)) {
		return nil, api.Refuse("unknown_blob", "no release has a document %s", digest)
	}
	if req.GetOffset() == 0 && !module { // hashing a large table would outlast the call
		_ = s.Blobs.Verify(digest) // moves a corrupt file aside, so that Ensure replaces it
	}
	if err := s.Releases.Ensure(ctx, digest); err != nil {
		s.Log.WarnContext(ctx, "could not fetch a release document", "digest", digest.String(), "error", err)
		return nil, api.Refuse("blob_unavailable", "no node that is up has the document %s", digest)
	}
	data, size, err := readChunk(s.Blobs, digest, req.GetOffset())
	if err != nil {
		return nil, err
	}
	return &edgereelv1.GetBlobResponse{Data: data, Size: uint64(size)}, nil
}

func readChunk(store *blobs.Store, digest blobs.Digest, offset uint64) (data []byte, size int64, err error) {
	f, err := store.Open(digest)
	if err != nil {
		return nil, 0, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return nil, 0, fmt.Errorf("read a document: %w", err)
	}
	size = info.Size()
	if offset > uint64(size) {
		return nil, 0, api.RefuseWithHint("invalid", "Start at offset 0.", "offset %d is beyond the %d bytes of the document", offset, size)
	}
	data, err = io.ReadAll(io.NewSectionReader(f, int64(offset), blobChunkBytes))
	if err != nil {
		return nil, 0, fmt.Errorf("read a document: %w", err)
	}
	return data, size, nil
}

func isDocument(ctx context.Context, state *registry.State, d registry.Digest) bool {
	visible := visibleStudios(ctx, state)
	return slices.ContainsFunc(state.ReleasesAndRevisions(), func(r *registry.Release) bool {
		return visible(r.Studio) && (d == r.Envelope || d == r.ParSheet || d == r.Report || d == r.FrontEnd && !d.IsZero())
	})
}
