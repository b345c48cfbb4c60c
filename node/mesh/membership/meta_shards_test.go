package membership

import (
	"reflect"
	"strings"
	"testing"
)

func TestMeta_HoldsEveryShardBesideLongAddresses(t *testing.T) {
	address := strings.Repeat("h", 80) + ":7443"
	m := meta{
		Version: metaVersion, Region: "ap-southeast", Roles: []string{"edge", "voter"}, Mesh: address, Public: address, Admin: "127.0.0.1:7444",
		Build: "v0.3.0-0.20261228000000-0123456789ab", Load: 100, Draining: true, Short: true, Leaving: true,
	}
	for id := uint32(1); id <= 257; id++ {
		m.Leads, m.Keeps = append(m.Leads, id), append(m.Keeps, id)
		b, err := m.encode()
		if err != nil {
			t.Fatalf("%d shards: %v", id, err)
		}
		if got, err := decodeMeta(b); err != nil || !reflect.DeepEqual(got, m) {
			t.Fatalf("%d shards: decoded %+v, %v", id, got, err)
		}
	}
}
