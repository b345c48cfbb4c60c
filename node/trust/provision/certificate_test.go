package provision

import (
	"net"
	"testing"
	"time"

	"github.com/edgereel/edgereel/transport"
)

func TestIssue_CertificateCoversPublicAddress(t *testing.T) {
	ca, err := NewAuthority("prod", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range []string{"127.0.0.1", "127.0.0.12", "::1", "192.0.2.7", "2001:db8::7", "localhost", "a1.example"} {
		plan := fivePlan()
		plan.Nodes[0].Public = net.JoinHostPort(host, "7443")
		issued, err := Issue(ca, plan.config(plan.Nodes[0]), time.Now(), time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		certs, err := transport.ParseCertificates(issued.CertPEM)
		if err != nil {
			t.Fatal(err)
		}
		if err := certs[0].VerifyHostname(host); err != nil {
			t.Error(err)
		}
	}
}
