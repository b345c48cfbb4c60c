package push

import (
	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/web/frontend"
)

// checkFrontEnd checks the zip of the release's front end, if there is one.
func (p *pushed) checkFrontEnd() error {
	if p.frontEnd == (blobs.Digest{}) {
		return nil
	}
	sizeBytes, err := p.s.cfg.Blobs.Stat(p.frontEnd)
	if err != nil {
		return blobError("front end", err)
	}
	archive, err := p.s.cfg.Blobs.Open(p.frontEnd)
	if err != nil {
		return blobError("front end", err)
	}
	defer func() { _ = archive.Close() }() // nothing was written
	if err := frontend.Check(archive, sizeBytes); err != nil {
		return api.RefuseWithHint("invalid", "Correct the front end and push again.", "%s", err)
	}
	return nil
}
