package catalog

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/push"
)

// callerOf returns the limits on a caller's uploads and pushes. A studio token belongs to the
// studio that it names. If its holder is no studio, such as a build server's "ci", it may push
// for any studio whose signature it presents.
func callerOf(ctx context.Context, state *registry.State) push.Caller {
	claims := gateway.ClaimsOf(ctx)
	caller := push.Caller{Holder: claims.Holder()}
	if claims.HasRole(token.RoleAdmin) {
		return caller
	}
	if caller.Tenant = claims.Operator; claims.Subject != "" || state.Studio(claims.Operator) != nil {
		caller.Studio = claims.Operator
	}
	return caller
}

// visibleStudios returns a function that reports whether the caller may read a studio's keys,
// releases and documents. A token that names no studio reads those that it has pushed for.
func visibleStudios(ctx context.Context, state *registry.State) func(studio string) bool {
	caller := callerOf(ctx, state)
	switch {
	case caller.Studio != "" && !gateway.ClaimsOf(ctx).AuditsCluster():
		return func(studio string) bool { return studio == caller.Studio }
	case caller.Tenant == "", gateway.ClaimsOf(ctx).AuditsCluster():
		return func(string) bool { return true }
	}
	return studiosPushedFor(state, caller)
}

func studiosPushedFor(state *registry.State, caller push.Caller) func(studio string) bool {
	pushedFor := map[string]bool{}
	for _, r := range state.ReleasesAndRevisions() {
		if slices.ContainsFunc(r.History, func(s registry.Step) bool { return s.Phase == registry.Draft && s.Actor == caller.Holder }) {
			pushedFor[r.Studio] = true
		}
	}
	return func(studio string) bool { return pushedFor[studio] }
}

// visibleReleases is like [registry.State.Releases], limited to what the caller may read.
func visibleReleases(ctx context.Context, state *registry.State, game string) []*registry.Release {
	visible := visibleStudios(ctx, state)
	return slices.DeleteFunc(state.Releases(game), func(r *registry.Release) bool { return !visible(r.Studio) })
}

// mayReadModule reports whether the caller may download a module that has been played. That takes
// the role admin, an auditor of the whole cluster, or the module's own studio. A studio that is also
// an auditor does not get its rivals' modules.
func mayReadModule(ctx context.Context, state *registry.State, module registry.Digest) bool {
	claims, caller := gateway.ClaimsOf(ctx), callerOf(ctx, state)
	return slices.ContainsFunc(state.ReleasesOfModule(module), func(r *registry.Release) bool {
		switch {
		case !r.Played:
			return false
		case claims.HasRole(token.RoleAdmin):
			return true
		case !claims.HasRole(token.RoleStudio):
			return claims.AuditsCluster()
		case caller.Studio != "":
			return caller.Studio == r.Studio
		}
		return studiosPushedFor(state, caller)(r.Studio)
	})
}
