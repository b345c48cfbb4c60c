package brands

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/web/stakeengine"
)

// FrontEnds tells which front ends run on the Stake Engine adapter. It is safe for concurrent use.
type FrontEnds struct {
	// Open opens a blob on this node.
	Open func(blobs.Digest) (*os.File, error)

	adapted sync.Map // from registry.Digest to bool
}

func (f *FrontEnds) isAdapted(digest registry.Digest) (bool, error) {
	if known, ok := f.adapted.Load(digest); ok {
		return known.(bool), nil
	}
	file, err := f.Open(blobs.Digest(digest))
	if err != nil {
		return false, err
	}
	defer func() { _ = file.Close() }() // nothing was written
	sizeBytes, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return false, err
	}
	adapted, err := stakeengine.IsAdapted(file, sizeBytes)
	if err == nil {
		f.adapted.Store(digest, adapted)
	}
	return adapted, err
}

// adapterWarnings names the offered games for which nothing enforces some of the operator's
// presentation rules, if the request sets those rules or the games.
func (s *Store) adapterWarnings(o *wallet.Operator, req *edgereelv1.SetBrandRequest) (warnings []string) {
	setsOffer := req.GetCatalogue() != nil || req.GetRemoveCatalogue() || req.GetProfile() != nil || req.GetProfileName() != ""
	if !setsOffer || s.FrontEnds == nil || o.Settings == nil {
		return nil
	}
	rules := unenforcedRules(o.Settings.Rules.Presentation)
	if rules == "" {
		return nil
	}
	var adapted, unread []string
	for _, r := range offeredTables(s.Registry.State(), o) {
		if is, err := s.FrontEnds.isAdapted(r.FrontEnd); err != nil {
			unread = append(unread, r.Game)
		} else if is {
			adapted = append(adapted, r.Game)
		}
	}
	if len(adapted) > 0 {
		warnings = append(warnings, fmt.Sprintf("the Stake Engine adapter cannot enforce %s of profile %s in these games: %s; test that each game complies by itself, or leave it out of the catalogue",
			rules, o.Settings.Rules.Name, strings.Join(slices.Compact(adapted), ", ")))
	}
	if len(unread) > 0 {
		warnings = append(warnings, fmt.Sprintf("these games may use the Stake Engine adapter, which cannot enforce %s: %s; this node could not read their front ends, so repeat the request to find out",
			rules, strings.Join(slices.Compact(unread), ", ")))
	}
	return warnings
}

// unenforcedRules names the rules that only a game's own code can follow, by their keys in a profile.
func unenforcedRules(p wallet.PresentationRules) string {
	var keys []string
	if p.NoTurbo {
		keys = append(keys, "no_turbo")
	}
	if p.NoLossCelebration {
		keys = append(keys, "no_loss_celebration")
	}
	return strings.Join(keys, " and ")
}

// offeredTables returns the releases or revisions, by game, that the operator's players can get and
// that have a table and a front end. Only those can have the adapter.
func offeredTables(state *registry.State, o *wallet.Operator) (offered []*registry.Release) {
	for _, r := range state.Releases("") {
		if r.Kind != "table" {
			continue
		}
		inPlay := r.Phase == registry.Live || r.Phase == registry.Canary
		if pin := o.PinnedVersion(r.Game); pin != "" {
			inPlay = r.Version == pin
		}
		_, listed := o.Offer(r.Game, "")
		if files := r.InForce(); inPlay && listed && !files.FrontEnd.IsZero() {
			offered = append(offered, files)
		}
	}
	return offered
}
