package load

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/devname"
	"github.com/edgereel/edgereel/wallet"
)

// RefuseRealBrand returns an error unless the token's brand is in a sandbox or has the
// jurisdiction TEST. Test players get money that nobody paid, and can win their brand's
// jackpots with it. The error ends with advice, which says how to use a test brand.
func RefuseRealBrand(ctx context.Context, c *client.Client, operatorToken, advice string) error {
	if devname.Is(token.PeekAudience(operatorToken)) {
		return nil
	}
	brand, err := c.Operator(operatorToken).Brand(ctx, "")
	if err != nil {
		return fmt.Errorf("check that the token's brand is for tests: %w", err)
	}
	if !wallet.IsTestJurisdiction(brand.GetJurisdiction()) {
		return fmt.Errorf("test players get money that nobody paid, and %s is a real brand with the jurisdiction %s: create a brand for tests with `edgereel operator create NAME --jurisdiction TEST --reason tests`, and %s",
			brand.GetOperator(), brand.GetJurisdiction(), advice)
	}
	return nil
}
