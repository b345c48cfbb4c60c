package repair

import "testing"

func TestRoom_DownloadsStopAtReserve(t *testing.T) {
	const segmentBytes = 2 << 20
	for diskBytes, reserveBytes := range map[uint64]uint64{500 << 20: 50 << 20, 1 << 40: 2 << 30} {
		freeBytes := reserveBytes + segmentBytes
		r := &Disk{FreeBytes: func(string) (uint64, uint64, error) { return freeBytes, diskBytes, nil }}
		if err := r.AllowSegment(segmentBytes); err != nil {
			t.Errorf("disk of %d bytes: a segment that fits is refused: %v", diskBytes, err)
		}
		freeBytes--
		if r.AllowSegment(segmentBytes) == nil {
			t.Errorf("disk of %d bytes: a segment may use the reserve", diskBytes)
		}
	}
}
