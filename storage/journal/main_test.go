package journal

import (
	"os"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

func TestMain(m *testing.M) { os.Exit(tier.InMemory(m).Run()) }
