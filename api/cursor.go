package api

import (
	"fmt"
	"net/url"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// FormatCursor returns the text form of a change feed cursor. It is SHARD:EPOCH:SEQ:HASH,
// followed by ",EPOCH:FIRST_SEQ:CLUSTER" for each epoch. Equal cursors have equal texts.
func FormatCursor(c *edgereelv1.Cursor) string {
	text := fmt.Appendf(nil, "%d:%d:%d:%s", c.GetShard(), c.GetEpoch(), c.GetSeq(), c.GetHash())
	for _, e := range c.GetEpochs() {
		text = fmt.Appendf(text, ",%d:%d:%s", e.GetEpoch(), e.GetFirstSeq(), url.QueryEscape(e.GetCluster()))
	}
	return string(text)
}

// ParseCursor is the inverse of [FormatCursor].
func ParseCursor(text string) (*edgereelv1.Cursor, error) {
	c, parts := &edgereelv1.Cursor{}, strings.Split(text, ",")
	// The last field of each part may be empty. The comparison below finds all real errors.
	_, _ = fmt.Sscanf(parts[0], "%d:%d:%d:%s", &c.Shard, &c.Epoch, &c.Seq, &c.Hash)
	for _, part := range parts[1:] {
		e := &edgereelv1.EpochStart{}
		_, _ = fmt.Sscanf(part, "%d:%d:%s", &e.Epoch, &e.FirstSeq, &e.Cluster)
		e.Cluster, _ = url.QueryUnescape(e.GetCluster())
		c.Epochs = append(c.Epochs, e)
	}
	if FormatCursor(c) != text {
		return nil, fmt.Errorf("%q is not a cursor of the form SHARD:EPOCH:SEQ:HASH", text)
	}
	return c, nil
}

// FeedVersion is the version of the change feed's events.
const FeedVersion = 1

// SameEpoch reports whether a and b can be the same epoch of the same cluster.
func SameEpoch(a, b *edgereelv1.EpochStart) bool {
	return a.GetEpoch() == b.GetEpoch() && (a.GetCluster() == b.GetCluster() || a.GetCluster() == "" || b.GetCluster() == "")
}

// EpochsUpTo returns those of a cursor's epochs that begin at or before seq.
func EpochsUpTo(epochs []*edgereelv1.EpochStart, seq uint64) []*edgereelv1.EpochStart {
	for len(epochs) > 0 && epochs[len(epochs)-1].GetFirstSeq() > seq {
		epochs = epochs[:len(epochs)-1]
	}
	return epochs
}
