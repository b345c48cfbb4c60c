package doctor

import (
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/shards/health"
)

const checkLinks = "check the route for packet loss and for a lack of bandwidth; see docs/reference/monitoring.md#links"

func describeLink(link *edgereelv1.MeshLink) string {
	return fmt.Sprintf("to %s %.1f ms, loss >= %.2f%%, %.1f Mbit/s",
		link.GetPeer(), float64(link.GetRoundTripUs())/1e3, 100*health.LossRatio(link), float64(link.GetSentBytesPerSecond())*8/1e6)
}

// LinkNotes returns the figures of each responding node's links to the voters.
func LinkNotes(nodes []Node) (notes []finding.Finding) {
	view := View(nodes)
	for _, status := range view {
		var texts []string
		for _, link := range status.GetLinks() {
			if view.Votes(link.GetPeer()) {
				texts = append(texts, describeLink(link))
			}
		}
		switch check := "links of " + status.GetNode(); {
		case len(status.GetLinks()) == 0 && len(view) > 1:
			notes = append(notes, finding.Warn(check, "unknown", "the figures need a connected node, and a token that is not limited to a brand"))
		case len(lossyLinks(status, "")) > 0:
			notes = append(notes, finding.Warn(check, strings.Join(texts, "; "), checkLinks))
		case len(texts) > 0:
			notes = append(notes, finding.Good(check, strings.Join(texts, "; ")))
		}
	}
	return notes
}

// lossyLinks describes a node's lossy links. Unless end is empty, it must be one of their two ends.
func lossyLinks(from *edgereelv1.StatusResponse, end string) (texts []string) {
	for _, link := range from.GetLinks() {
		if link.GetLossy() && (end == "" || end == from.GetNode() || end == link.GetPeer()) {
			texts = append(texts, from.GetNode()+" "+describeLink(link))
		}
	}
	return texts
}

// lossAt describes the lossy links to and from a node, or all of them if node is empty.
func (c *cluster) lossAt(node string) string {
	var texts []string
	for _, status := range c.view {
		texts = append(texts, lossyLinks(status, node)...)
	}
	return strings.Join(texts, "; ")
}

func (c *cluster) packetLoss() {
	if loss := c.lossAt(""); loss != "" && len(c.smallMTUs("")) == 0 {
		c.warn("network", "links keep losing packets: "+loss, checkLinks)
	}
}
