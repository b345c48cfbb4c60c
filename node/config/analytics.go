package config

import "net/url"

// Analytics tells a voter where to send report calls.
type Analytics struct {
	// URL is the address of `edgereel analytics run`. Use https, unless the network is
	// private. If it is empty, the node serves no reports.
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

func (a Analytics) validate(v *checks) {
	if a == (Analytics{}) {
		return
	}
	u, err := url.Parse(a.URL)
	v.want(err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil && u.RawQuery == "",
		"analytics.url", "must be a URL such as https://analytics.example, without a password or a query")
	v.want(a.SecretFile != "", "analytics.secret_file", "is missing; set it to a copy of the analytics service's report secret")
}
