package provision

import "testing"

// Nothing listens on these ports, as with a killed node. Unreserved random ranges of
// this number and size would overlap in about nine runs of ten.
func TestFreePorts_AreReservedWhileUnused(t *testing.T) {
	const count = 8
	taken := map[int]bool{}
	for range 100 {
		first, err := FreePorts(count)
		if err != nil {
			t.Fatal(err)
		}
		for port := first; port < first+count; port++ {
			if taken[port] {
				t.Fatalf("port %d was handed out twice", port)
			}
			taken[port] = true
		}
	}
}
