package node

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
)

func TestAdvertised(t *testing.T) {
	hosts := map[string][]netip.Addr{
		"eu1.example": {netip.MustParseAddr("127.0.1.1"), netip.MustParseAddr("::ffff:10.0.1.10")},
		"own":         {netip.MustParseAddr("127.0.1.1")},
		"localhost":   {netip.MustParseAddr("127.0.0.1")},
	}
	lookup := func(_ context.Context, _, host string) ([]netip.Addr, error) {
		if hosts[host] == nil {
			return nil, errors.New("no such host")
		}
		return hosts[host], nil
	}
	for mesh, want := range map[string]string{
		"10.0.1.10:7443": "10.0.1.10:7443", "[2001:db8::1]:7443": "[2001:db8::1]:7443", "eu1.example:7443": "10.0.1.10:7443", "localhost:7443": "127.0.0.1:7443",
		"own:7443": "/etc/hosts", "none:7443": "no such host",
	} {
		got, err := advertised(t.Context(), mesh, lookup)
		if got != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %q, %v; want %s", mesh, got, err, want)
		}
	}
}
