// Command edgereel runs and operates Edgereel clusters.
package main

import (
	"context"
	"os"

	// The container image has no CA certificates, which an S3 target needs. These are used
	// only if the system has none.
	_ "golang.org/x/crypto/x509roots/fallback"

	"github.com/edgereel/edgereel/cmd/internal/analyticscmd"
	"github.com/edgereel/edgereel/cmd/internal/cli"
)

func main() { run(context.Background()) }

func run(ctx context.Context) {
	os.Exit(cli.Main(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr, cli.WithAnalytics(analyticscmd.Commands{})))
}
