// Package swap brings the next build of a reference game into a cluster, by the
// calls of its studio and of those who release it, and takes it live and back
// while people play. The next build is the same game under another version, so
// that every round must come out the same whichever build it began on.
package swap

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/api/dsse"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/games"
)

const (
	thisVersion = "1.0.0"
	nextVersion = "1.0.1"
	// who does it: nobody may approve what they pushed.
	pusher, releaser = "chaos", "second"
)

// wide is a text as AssemblyScript keeps it in a module.
func wide(text string) []byte {
	var b []byte
	for _, c := range []byte(text) {
		b = append(b, c, 0)
	}
	return b
}

// Next builds the next version of a reference game, with its PAR sheet.
func Next(game string) (module, sheet []byte, err error) {
	for _, g := range games.All() {
		if g.ID == game && bytes.Count(g.Wasm, wide(thisVersion)) == 1 {
			return bytes.Replace(g.Wasm, wide(thisVersion), wide(nextVersion), 1), bytes.ReplaceAll(g.Par, []byte(`"`+thisVersion+`"`), []byte(`"`+nextVersion+`"`)), nil
		}
	}
	return nil, nil, fmt.Errorf("there is no next version of %s: let it be a reference game in AssemblyScript", game)
}

// Swap is a next build on its way. It belongs to one goroutine, as its Studio.
type Swap struct {
	// Studio speaks for a holder of the role admin.
	Studio *client.Studio
	Game   string
	// Reason is written into the registry with every step.
	Reason string
	// Rounds are simulated in each mode by the cluster's check.
	Rounds uint64
}

// Push signs the next build, has the cluster check it and lets a second person
// agree. What it leaves is one step from live.
func (s *Swap) Push(ctx context.Context) error {
	module, sheet, err := Next(s.Game)
	if err != nil {
		return err
	}
	list, err := s.Studio.Releases(ctx, s.Game)
	if err != nil {
		return fmt.Errorf("list the releases of %s: %w", s.Game, err)
	}
	if len(list.GetReleases()) == 0 {
		return fmt.Errorf("the cluster has no release of %s", s.Game)
	}
	owner := list.GetReleases()[0].GetStudio()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return fmt.Errorf("make a studio's key: %w", err)
	}
	if _, err := s.Studio.AddKey(ctx, &edgereelv1.AddStudioKeyRequest{Studio: owner, PublicKey: public, Person: pusher, Reason: s.Reason}); err != nil {
		return fmt.Errorf("add a studio's key: %w", err)
	}
	envelope, err := dsse.Sign(dsse.Release{Studio: owner, Game: s.Game, Version: nextVersion, MeterVersion: meter.Version},
		dsse.Subject{Module: sha256.Sum256(module), ParSheet: sha256.Sum256(sheet)}, private)
	if err != nil {
		return err
	}
	pushed, err := s.Studio.Push(ctx, client.Pushed{Module: module, Envelope: envelope, ParSheet: sheet, Rounds: s.Rounds, Person: pusher},
		func(*edgereelv1.PushResponse) {})
	if err != nil {
		return fmt.Errorf("push %s: %w", s.Game, err)
	}
	if state := pushed.GetRelease().GetState(); state != "checked" {
		return fmt.Errorf("%s %s is %q after its check: %s", s.Game, nextVersion, state, strings.Join(pushed.GetFailures(), "; "))
	}
	return s.Approve(ctx)
}

// Approve lets a second person agree, also to a build that was taken back.
func (s *Swap) Approve(ctx context.Context) error { return s.move(ctx, "approved") }

// Live makes the next build the one that new rounds begin on.
func (s *Swap) Live(ctx context.Context) error { return s.move(ctx, "live") }

// Back takes it out of play again.
func (s *Swap) Back(ctx context.Context) error { return s.move(ctx, "rolled_back") }

func (s *Swap) move(ctx context.Context, to string) error {
	_, err := s.Studio.Move(ctx, &edgereelv1.MoveReleaseRequest{Game: s.Game, Version: nextVersion, To: to, Person: releaser, Reason: s.Reason})
	if err != nil {
		return fmt.Errorf("make %s %s %s: %w", s.Game, nextVersion, to, err)
	}
	return nil
}
