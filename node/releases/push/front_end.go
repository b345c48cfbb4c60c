package push

import (
	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/web/frontend"
)

// largeFrontEndVersion is the ledger version that was released together with front ends of 512 MiB.
const largeFrontEndVersion = 11

// checkFrontEnd checks the zip of the release's front end, if there is one.
func (p *pushed) checkFrontEnd() error {
	if p.frontEnd == (blobs.Digest{}) {
		return nil
	}
	if !p.s.cfg.Registry.State().AtLedger6() {
		return api.Refuse("not_activated", "a release cannot have a front end until the upgrade is activated")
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
	mayHaveOlderNodes := p.s.cfg.LedgerVersion != nil && p.s.cfg.LedgerVersion() < largeFrontEndVersion
	if mayHaveOlderNodes && !frontend.FitsFormerLimits(archive, sizeBytes) {
		return api.Refuse("not_activated", "a front end cannot exceed 64 MiB, or 256 MiB unpacked, until the upgrade is activated")
	}
	return nil
}
