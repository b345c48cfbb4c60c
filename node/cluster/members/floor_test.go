package members

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

func TestFloor_RefusesOnlyBesideAnOlderVoter(t *testing.T) {
	const heldWithoutShards = 1
	for version, refuses := range map[uint8]bool{heldWithoutShards: false, 4: true, wallet.MinVersion - 1: true, wallet.MinVersion: false} {
		synctest.Test(t, func(t *testing.T) {
			floor := &Floor{Registry: registry.NewState, Log: slog.New(slog.DiscardHandler)}
			go floor.Run(t.Context(), func() []string { return []string{"other"} }, func(context.Context, string) (uint8, error) { return version, nil })
			synctest.Wait()
			if err := floor.Check(); (err != nil) != refuses {
				t.Errorf("beside a voter at version %d, the check returned %v", version, err)
			}
		})
	}
}
