package config

import "net/url"

// Analytics tells a voter where to send report calls.
type Analytics struct {
	// URL is the address of `edgereel analytics run`. Use https, unless the network is
	// private. If it is empty, the node serves no reports.
	URL string `koanf:"url" yaml:"url,omitempty"`
	// SecretFile is the path of the secret that the node shares with the service.
	SecretFile string `koanf:"secret_file" yaml:"secret_file,omitempty"`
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
