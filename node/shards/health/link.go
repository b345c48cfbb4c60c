package health

import edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"

// LossRatio returns the part of a link's recent packets that are known to be lost.
func LossRatio(link *edgereelv1.MeshLink) float64 {
	return float64(link.GetLostPackets()) / float64(max(link.GetSentPackets(), link.GetLostPackets(), 1))
}
