package shardsim_test

import (
	"os"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

func TestMain(m *testing.M) { os.Exit(tier.Simulations(m).Run()) }
