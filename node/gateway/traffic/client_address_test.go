package traffic

import (
	"net/http"
	"net/netip"
	"testing"
)

func TestProxies_Client(t *testing.T) {
	proxies := Proxies{netip.MustParsePrefix("10.0.0.0/8")}
	for name, c := range map[string]struct {
		peer   string
		header []string
		want   string
	}{
		"untrusted peer":   {"192.0.2.1:9", []string{"198.51.100.7"}, "192.0.2.1"},
		"no header":        {"10.0.0.1:9", nil, "10.0.0.1"},
		"forged entry":     {"10.0.0.1:9", []string{"198.51.100.7, 192.0.2.1"}, "192.0.2.1"},
		"forged line":      {"10.0.0.1:9", []string{"198.51.100.7", "192.0.2.1"}, "192.0.2.1"},
		"two proxies":      {"10.0.0.1:9", []string{"192.0.2.1:443,10.0.0.2"}, "192.0.2.1"},
		"IPv4-mapped peer": {"[::ffff:10.0.0.1]:9", []string{"[2001:db8::1]"}, "2001:db8::1"},
		"unreadable entry": {"10.0.0.1:9", []string{"198.51.100.7, unknown"}, "invalid IP"},
	} {
		r := &http.Request{RemoteAddr: c.peer, Header: http.Header{"X-Forwarded-For": c.header}}
		if got := proxies.Client(r).String(); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
