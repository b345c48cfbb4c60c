package games_test

import (
	"os"
	"testing"

	"github.com/edgereel/edgereel/testkit/inputs"
)

func TestMain(m *testing.M) { os.Exit(inputs.Watch(m).Run()) }
