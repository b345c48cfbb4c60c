package main

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/edgereel/edgereel/testkit/tier"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"edgereel": main})
}

func TestScripts(t *testing.T) {
	tier.CI(t)
	testscript.Run(t, testscript.Params{Dir: "testdata/script", RequireExplicitExec: true, RequireUniqueNames: true})
}
