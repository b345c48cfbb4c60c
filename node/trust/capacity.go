package trust

import (
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/telemetry/capacity"
)

// Measure records the use of the trust record's limits.
func (s *Service) Measure(usage capacity.Usage) {
	v := s.Store.View()
	r, size := v.Record(), usage.Of(capacity.TrustRecord, meshcall.MaxBytes)
	if t := s.Registry.State().Trust(); t != nil {
		size("the trust record", int64(len(t.Record)))
	}
	usage.Of(capacity.CheckpointKeys, maxCheckpointKeys)("the cluster", int64(len(r.CheckpointKeys)))
	usage.Of(capacity.WriteOffs, maxWriteOffs)("the cluster", int64(max(len(r.WriteOffs), len(r.Placeholders))))
	holders, names, now := map[string]bool{}, map[string]int64{}, s.Store.Now()
	for t := range s.issued(v) {
		if takesName(t, now) && !holders[t.Holder] {
			holders[t.Holder] = true
			names[brandOf(t.Holder)]++
		}
	}
	staff := usage.Of(capacity.StaffNames, maxStaffNames)
	for brand, count := range names {
		staff("brand "+brand, count)
	}
}
