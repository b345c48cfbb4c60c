package main

import (
	"context"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/testkit/tier"
)

const smallKeyFiles = "edgereel-small-key-files"

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){
		"edgereel": main,
		// The nodes that this command starts are the same binary, so they have small files too.
		smallKeyFiles: func() { run(keyfiles.WithFileKeys(context.Background(), 4)) },
	})
}

func TestScripts(t *testing.T) {
	tier.CI(t)
	testscript.Run(t, testscript.Params{Dir: "testdata/script", RequireExplicitExec: true, RequireUniqueNames: true})
}
