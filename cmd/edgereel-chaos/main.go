// Command edgereel-chaos injects faults into Edgereel clusters and verifies that no
// money was lost or created.
package main

import (
	"context"
	"os"

	"github.com/edgereel/edgereel/cmd/edgereel-chaos/internal/cli"
)

func main() {
	os.Exit(cli.Main(context.Background(), os.Args[1:], os.Stdout, os.Stderr))
}
