package chaoscli

import (
	"fmt"

	"github.com/edgereel/edgereel/internal/stamp"
)

type versionCommand struct{}

func (*versionCommand) Run(std *streams) error {
	_, err := fmt.Fprintln(std.out, "edgereel-chaos "+stamp.WithCommit(stamp.Release))
	return err
}
