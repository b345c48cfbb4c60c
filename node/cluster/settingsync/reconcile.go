package settingsync

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/wallet"
)

const (
	reconcileEvery   = time.Second
	reconcileTimeout = 4 * time.Second
)

// Reconciler gives shards the registry's operators and approval policy. Package releases does
// the same for games, because a release also has to wait for its modules.
type Reconciler struct {
	Node string
	// Registry returns the registry's state, and a channel that is closed when it changes.
	Registry func() (*registry.State, <-chan struct{})
	// ByToken reports whether the cluster should require approvals by token.
	ByToken func() bool
	// Overtake repairs the registry if a shard has profiles that it has lost.
	Overtake func(ctx context.Context, held []wallet.Operator) error
	Log      *slog.Logger
}

// Run keeps a shard up to date while this node leads it, until ctx is done. It completes the
// changes whose calls did not reach every shard.
func (r Reconciler) Run(ctx context.Context, shard Shard) {
	compared := map[string]profiles{}
	for seq := uint64(0); ; {
		_, changed := r.Registry()
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-time.After(wait.UntilNext(reconcileEvery)):
			seq = 0
		}
		state, _ := r.Registry()
		err := r.reconcile(ctx, shard, state, seq, compared)
		if seq = state.Seq(); err != nil && ctx.Err() == nil {
			r.Log.WarnContext(ctx, "a shard's settings differ from the registry's; retrying", "error", err)
		}
	}
}

// profiles identifies a shard's and the registry's copy of a profile. Neither is ever modified.
type profiles struct{ inShard, inRegistry *wallet.OperatorSettings }

// reconcile sends the profiles that have changed after a sequence number. If that is 0, it also
// passes to Overtake the shard's profiles that are not in compared yet, and adds them.
func (r Reconciler) reconcile(ctx context.Context, shard Shard, state *registry.State, afterSeq uint64, compared map[string]profiles) (err error) {
	if !shard.Leads() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	want := shardsettings.Settings{RequiresTokens: r.ByToken(), Operators: map[string]*wallet.Operator{}}
	for _, profile := range state.OperatorsEditedAfter(afterSeq) {
		want.Operators[profile.Operator] = profile
	}
	var ops []wallet.Op
	var held []wallet.Operator
	var version uint8
	shard.View(func(sh *wallet.Shard) {
		if version = sh.Head().Version; afterSeq == 0 {
			held = sh.OperatorProfiles()
		}
		ops, err = shardsettings.Missing(sh, want, wallet.Meta{}) // a profile keeps the Meta of its change
	})
	for _, op := range ops {
		if wallet.VersionOf(op) > version {
			continue
		}
		if policy, ok := op.(*wallet.RequireTokens); ok {
			policy.Meta = wallet.Meta{Actor: r.Node, Reason: "approvals: by-token"}
		}
		// A profile is stale if the call that changed it reached the shard first.
		failed := submit(ctx, shard, wallet.ID{}, []wallet.Op{op})
		if refusal, ok := errors.AsType[*wallet.Refusal](failed); !ok || refusal.Code != wallet.CodeStaleProfile {
			err = errors.Join(err, failed)
		}
	}
	fresh := map[string]profiles{}
	held = slices.DeleteFunc(held, func(o wallet.Operator) bool {
		stored := state.Operator(o.Operator)
		if stored == nil {
			return false
		}
		fresh[o.Operator] = profiles{o.Settings, stored.Settings}
		return compared[o.Operator] == fresh[o.Operator]
	})
	failed := r.Overtake(ctx, held)
	if failed == nil {
		maps.Copy(compared, fresh)
	}
	return errors.Join(err, failed)
}
