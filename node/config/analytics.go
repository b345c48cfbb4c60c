package config

import (
	"net/url"
)

// Analytics tells a voter where to send report calls.
type Analytics struct {
	// URL is the address of `edgereel analytics run`. It must use https, unless its
	// host is a loopback address. Otherwise, or if it is empty, the node serves no reports.
	URL string `koanf:"url" yaml:"url,omitempty"`
	// SecretFile is the path of the secret that the node shares with the service. The
	// node reads it for each report, and starts without it.
	SecretFile string `koanf:"secret_file" yaml:"secret_file,omitempty"`
}

// Inherited returns the settings for a voter on another host, which expects the secret next
// to its node.yaml.
func (a Analytics) Inherited() Analytics {
	if a.URL != "" {
		a.SecretFile = "report.secret"
	}
	return a
}

// CheckEncrypted returns an error if the secret would travel to another host in clear text. It is
// not part of Validate, because reports must not keep a node from starting or from being restored.
func (a Analytics) CheckEncrypted() error {
	u, err := url.Parse(a.URL)
	if a.URL == "" || err == nil && isEncryptedOrLocal(u) {
		return nil
	}
	return problem("analytics.url", "must start with https://, unless the host is a loopback address, "+
		"because every call carries the report secret")
}

func (a Analytics) validate(v *checks) {
	if a == (Analytics{}) {
		return
	}
	u, err := url.Parse(a.URL)
	v.want(err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil && u.RawQuery == "",
		"analytics.url", "must be a URL such as https://analytics.example, without a password or a query")
	v.want(a.SecretFile != "", "analytics.secret_file", "is missing; set it to a copy of the analytics service's report secret")
}
