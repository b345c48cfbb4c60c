package e2e

import (
	"testing"

	"github.com/edgereel/edgereel/testkit/binaries"
)

// root is the top of the clone.
const root = "../../.."

func TestMain(m *testing.M) { binaries.Main(m) }
