// Command edgereel-chaos injects faults into Edgereel clusters and verifies that no
// money was lost or created.
package main

import (
	"context"
	"os"

	"github.com/edgereel/edgereel/cmd/internal/chaoscli"
)

func main() {
	os.Exit(chaoscli.Main(context.Background(), os.Args[1:], os.Stdout, os.Stderr))
}
