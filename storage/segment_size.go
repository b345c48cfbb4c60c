package storage

// SegmentRecords returns the number of records in a sealed segment.
func (j *Journal) SegmentRecords() uint32 { return j.cfg.SegmentRecords }
