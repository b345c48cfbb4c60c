package gateway

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

// syncTimeout is how long a change of an operator waits for a shard without a leader.
const syncTimeout = 2500 * time.Millisecond

// brandService implements BrandService.
type brandService struct{ *Gateway }

func (b brandService) SetBrand(ctx context.Context, req *edgereelv1.SetBrandRequest) (*edgereelv1.SetBrandResponse, error) {
	claims := ClaimsOf(ctx)
	operator := cmp.Or(req.GetOperator(), claims.Operator)
	if !claims.HasRole(token.RoleAdmin) {
		if operator != claims.Operator {
			return nil, notOwnBrand(claims.Operator)
		}
		if fields := brands.AdminFields(req); len(fields) > 0 {
			return nil, api.Refuse("wrong_role", "only an administrator may set %s", strings.Join(fields, ", "))
		}
	}
	if req.GetResumeJackpots() && b.cfg.Pots != nil {
		if err := b.cfg.Pots.CheckOpen(ctx); err != nil {
			return nil, err
		}
	}
	change := brands.Change{
		Operator: operator, Request: req, ByAdmin: claims.HasRole(token.RoleAdmin), Holder: claims.Actor(), Actor: wallet.TokenActor(claims.Operator, claims.Subject),
		ReadShards: b.shardReader(operator),
	}
	if brands.ChangesLanguage(req) {
		return b.cfg.Brands.CommitLanguage(ctx, change)
	}
	committed, err := b.cfg.Brands.Commit(ctx, change)
	if err != nil {
		return nil, err
	}
	return b.install(ctx, committed)
}

func (b brandService) shardReader(operator string) brands.ShardReader {
	return func(ctx context.Context) (*wallet.Operator, error) { return b.readShards(ctx, operator) }
}

// readShards returns an operator's profile from the shards that respond, or nil if they do
// not know the operator.
func (b brandService) readShards(ctx context.Context, operator string) (profile *wallet.Operator, err error) {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	responses, _, errs := eachShard[edgereelv1.SyncOperatorResponse](ctx, &operators{b.Gateway}, &edgereelv1.SyncOperatorRequest{Operator: operator})
	if !slices.Contains(errs, nil) {
		return nil, cmp.Or(errs...)
	}
	for _, response := range responses {
		if len(response.GetProfile()) == 0 {
			continue
		}
		held, err := wallet.DecodeOperator(response.GetProfile())
		if err != nil {
			return nil, err
		}
		profile = shardsettings.MergeProfiles(profile, held)
	}
	return profile, nil
}

// install sends a committed profile to every shard. Their leaders would fetch it anyway,
// but the caller needs to know when it is enforced.
func (b brandService) install(ctx context.Context, committed brands.Committed) (*edgereelv1.SetBrandResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	profile := committed.Profile
	sync := &edgereelv1.SyncOperatorRequest{Operator: profile.Operator, Profile: wallet.EncodeOp(profile.ForShards())}
	responses, shards, errs := eachShard[edgereelv1.SyncOperatorResponse](ctx, &operators{b.Gateway}, sync)
	res := &edgereelv1.SetBrandResponse{Brand: b.cfg.Brands.Message(profile), Warnings: committed.Warnings()}
	var left []string
	for i, response := range responses {
		if held, err := wallet.DecodeOperator(response.GetProfile()); errs[i] != nil || err != nil || !committed.EnforcedBy(held) {
			left = append(left, fmt.Sprintf("%d (%s)", shards[i].ID, cmp.Or(api.DetailOf(errs[i]).GetCode(), "stale")))
		}
		res.Positions = append(res.Positions, response.GetPosition())
	}
	if len(left) > 0 {
		return nil, api.RefuseWithHint("shards_left", "Retry the same request. A shard without a leader applies the change as soon as it has one.",
			"revision %d of operator %s is stored, but these shards have not confirmed it: %s", profile.Revision(), profile.Operator, strings.Join(left, ", "))
	}
	return res, nil
}

// setOperator serves OperatorService.SetOperator through the registry. It returns nil, nil
// if the registry cannot take the change and does not manage the operator yet. That call
// has always worked without the registry, so the caller then changes the shards directly.
func (b brandService) setOperator(ctx context.Context, req *edgereelv1.SetOperatorRequest) (*edgereelv1.SetOperatorResponse, error) {
	if b.cfg.Brands == nil || req.GetOperator() == "" {
		return nil, nil
	}
	res, err := b.SetBrand(ctx, &edgereelv1.SetBrandRequest{
		Operator: req.GetOperator(), Reason: req.GetReason(), Jurisdiction: req.Jurisdiction, MinCycleMs: req.MinCycleMs, SecondApprover: req.SecondApprover,
	})
	if err == nil {
		return &edgereelv1.SetOperatorResponse{Positions: res.GetPositions()}, nil
	}
	noRegistry := slices.Contains([]string{"registry_unavailable", "registry_undecided"}, api.DetailOf(err).GetCode())
	if noRegistry && b.cfg.Brands.Registered(req.GetOperator()) == nil {
		return nil, nil
	}
	return nil, err
}

func (b brandService) GetBrand(ctx context.Context, req *edgereelv1.GetBrandRequest) (*edgereelv1.GetBrandResponse, error) {
	own := ClaimsOf(ctx).Operator
	operator := cmp.Or(req.GetOperator(), own)
	if !maySeeBrand(ctx, operator) {
		return nil, notOwnBrand(own)
	}
	profile, err := b.cfg.Brands.Get(ctx, operator, b.shardReader(operator))
	if err != nil {
		return nil, err
	}
	res := &edgereelv1.GetBrandResponse{Brand: b.cfg.Brands.Message(profile)}
	if req.GetLanguage() != "" {
		res.LanguageJson, err = b.cfg.Brands.LanguageFile(operator, req.GetLanguage())
	}
	return res, err
}

func (b brandService) ListBrands(ctx context.Context, _ *edgereelv1.ListBrandsRequest) (*edgereelv1.ListBrandsResponse, error) {
	res := &edgereelv1.ListBrandsResponse{}
	for _, profile := range b.cfg.Brands.List(ctx) {
		if maySeeBrand(ctx, profile.Operator) {
			res.Brands = append(res.Brands, b.cfg.Brands.Summary(profile))
		}
	}
	return res, nil
}

func maySeeBrand(ctx context.Context, operator string) bool {
	claims := ClaimsOf(ctx)
	return operator == claims.Operator || claims.Tenant() == token.TenantCluster
}

func notOwnBrand(own string) error {
	return api.RefuseWithHint("wrong_operator", "Use that operator's token, or an administrator's.", "the token belongs to operator %s", own)
}
