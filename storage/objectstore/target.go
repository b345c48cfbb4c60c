package objectstore

import (
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
)

// Target is a place for backups or archived segments: a directory, or a prefix in a
// bucket of an S3-compatible store.
type Target struct {
	// URL is the path of a directory, or `s3://BUCKET/PREFIX`. The directory or bucket
	// must already exist.
	URL string `json:"url,omitempty" koanf:"url" yaml:"url,omitempty"`
	// Endpoint is the address of the S3 server, such as `https://s3.example.com:9000`.
	// The default is Amazon S3, at the ordinary name of the bucket's region. For IPv6, give
	// its dual-stack name, such as `https://s3.dualstack.eu-west-1.amazonaws.com`.
	Endpoint string `json:"endpoint,omitempty" koanf:"endpoint" yaml:"endpoint,omitempty"`
	// Region is the bucket's region. By default the server is asked for it.
	Region string `json:"region,omitempty" koanf:"region" yaml:"region,omitempty"`
	// CredentialsFile is an AWS shared credentials file, which is read again when it
	// changes. By default the keys come from `AWS_ACCESS_KEY_ID` and
	// `AWS_SECRET_ACCESS_KEY`.
	CredentialsFile string `json:"credentials_file,omitempty" koanf:"credentials_file" yaml:"credentials_file,omitempty"`
	// IAMRole takes temporary credentials from the role of the EC2 instance, ECS task
	// or EKS pod.
	IAMRole bool `json:"iam_role,omitempty" koanf:"iam_role" yaml:"iam_role,omitempty"`
	// CAFile is a PEM file with the CA of the S3 server. By default the system's CAs
	// are trusted.
	CAFile string `json:"ca_file,omitempty" koanf:"ca_file" yaml:"ca_file,omitempty"`
}

// S3 returns the bucket and prefix of an S3 target. ok is false for a directory.
func (t Target) S3() (bucket, prefix string, ok bool) {
	scheme, rest, found := strings.Cut(t.URL, "://")
	if !found || !strings.EqualFold(scheme, "s3") {
		return "", "", false
	}
	bucket, prefix, _ = strings.Cut(rest, "/")
	return bucket, strings.Trim(prefix, "/"), true
}

// Resolved returns the target with its relative paths resolved against dir.
func (t Target) Resolved(dir string) Target {
	for _, path := range []*string{&t.URL, &t.CredentialsFile, &t.CAFile} {
		if *path != "" && !strings.Contains(*path, "://") && !filepath.IsAbs(*path) {
			*path = filepath.Join(dir, *path)
		}
	}
	return t
}

// Validate checks the settings without contacting the target. key is the name under
// which problems are reported.
func (t Target) Validate(key string) error {
	var problems []error
	t.Check(func(ok bool, field, problem string) {
		if !ok {
			problems = append(problems, fmt.Errorf("%s.%s: %s", key, field, problem))
		}
	})
	return errors.Join(problems...)
}

// Check calls want with each condition that the settings must meet. The problems do not quote
// URLs, which may contain a password by mistake.
func (t Target) Check(want func(ok bool, field, problem string)) {
	bucket, _, isS3 := t.S3()
	if !isS3 {
		want(t.URL != "" && !strings.Contains(t.URL, "://"), "url", "must be the path of a directory or s3://BUCKET/PREFIX; the address of an S3 server goes into endpoint")
		want(t == Target{URL: t.URL}, "url", "does not begin with s3://, but S3 settings are given; correct it, or remove them")
		return
	}
	want(bucket != "" && !strings.Contains(bucket, ":") && !strings.ContainsAny(t.URL, "@?"), "url",
		"must have the form s3://BUCKET/PREFIX; use endpoint for the server and credentials_file for the keys")
	want(!strings.HasSuffix(bucket, "--x-s3"), "url", "names an S3 directory bucket, which does not list objects in order; use a general purpose bucket")
	want(!t.IAMRole || t.CredentialsFile == "", "iam_role", "conflicts with credentials_file; remove one of them")
	if t.Endpoint != "" {
		u, err := url.Parse(t.Endpoint)
		want(err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" && u.User == nil && strings.Trim(u.Path, "/") == "",
			"endpoint", "must have the form https://HOST or https://HOST:PORT, without a bucket or credentials")
	}
}
