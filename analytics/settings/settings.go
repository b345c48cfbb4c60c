// Package settings reads the configuration file of the analytics service.
package settings

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/timetext"
	"github.com/edgereel/edgereel/internal/yamledit"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// DefaultAdmin is the default of File.Admin.
const DefaultAdmin = "127.0.0.1:9481"

// DefaultDatabase is the SQLite file that is used if reports are served or no sink is configured.
const DefaultDatabase = "analytics.db"

// File is the content of analytics.yaml, which docs/reference/analytics.md describes.
type File struct {
	// Cluster is the path of a cluster file. By default it is found as for any command.
	Cluster string `yaml:"cluster"`
	// Token replaces the cluster file's token.
	Token Secret `yaml:"token"`
	// Operator limits all sinks to one operator.
	Operator string `yaml:"operator"`
	// Admin is the address for status, metrics and probes.
	Admin string `yaml:"admin"`
	// Listen is the address of the report API.
	Listen string `yaml:"listen"`
	TLS    TLS    `yaml:"tls"`
	// ReportSecret authenticates the nodes that call Listen.
	ReportSecret Secret `yaml:"report_secret"`

	// Database is a postgres:// URL or the path of a SQLite file.
	Database Secret `yaml:"database"`
	// DetailRetention is how long the database keeps rounds and payments at least, or 0 forever.
	DetailRetention timetext.Setting `yaml:"detail_retention"`

	Parquet *Parquet `yaml:"parquet"`
	Redis   *Redis   `yaml:"redis"`
	// WebhookState holds the cursors, logs and dead letters of the webhooks.
	WebhookState objectstore.Target `yaml:"webhook_state"`
	Webhooks     []Webhook          `yaml:"webhooks"`
}

// TLS names the PEM files with which Listen serves HTTPS.
type TLS struct {
	CertFile string `yaml:"cert_file"`
	KeyFile  string `yaml:"key_file"`
}

// Parquet configures the Parquet sink.
type Parquet struct {
	objectstore.Target `yaml:",inline"`

	// FlushInterval is the longest time for which events are collected for one file.
	FlushInterval timetext.Setting `yaml:"flush_interval"`
	// Compact merges the files of past dates. By default it is on, unless v0.3.0 began the directory.
	Compact *bool `yaml:"compact,omitempty"`
}

// Redis configures Redis or Valkey.
type Redis struct {
	URL Secret `yaml:"url"`
	// Stream is the key of the event stream. Without it, no events are written.
	Stream    string `yaml:"stream"`
	MaxLength int64  `yaml:"max_length"`
	// FromHead omits the events from before the stream's first start.
	FromHead bool `yaml:"from_head"`
}

// Webhook configures one receiver.
type Webhook struct {
	Name     string `yaml:"name"`
	Operator string `yaml:"operator"`
	URL      Secret `yaml:"url"`
	// Secret holds one or more signing secrets, separated by white space.
	Secret Secret `yaml:"secret"`
	// CAFile replaces the system's CAs.
	CAFile string `yaml:"ca_file"`
	// Kinds selects events. By default all are sent.
	Kinds []string `yaml:"kinds"`
	// FromHead omits the events from before the webhook's first start.
	FromHead bool `yaml:"from_head"`
	// DeadLetters sets an event aside if the receiver keeps rejecting it, so that later ones are sent.
	DeadLetters bool `yaml:"dead_letters"`
}

// Load reads a file, fills in defaults and resolves paths against the file's directory.
func Load(path string) (*File, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return nil, err
	}
	f := &File{}
	if err = yamledit.UnmarshalStrict(text, f); err == nil || errors.Is(err, io.EOF) {
		f.complete(filepath.Dir(path))
		err = cmp.Or(yamledit.RequireValues(text, f.restrictingKeys()...), f.validate())
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

// restrictingKeys lists the keys whose empty value would widen what the service reads or sends.
func (f *File) restrictingKeys() []string {
	if f.Listen != "" { // reports always cover the whole cluster, and dev writes the other keys as ""
		return []string{"tls", "kinds"}
	}
	return []string{"cluster", "token", "operator", "ca_file", "kinds"}
}

func (f *File) complete(dir string) {
	f.Admin, f.WebhookState = cmp.Or(f.Admin, DefaultAdmin), f.WebhookState.Resolved(dir)
	paths := []*string{&f.Cluster, &f.Token.File, &f.TLS.CertFile, &f.TLS.KeyFile, &f.ReportSecret.File, &f.Database.File}
	if otherSinks := f.Parquet != nil || f.Redis != nil && f.Redis.Stream != "" || len(f.Webhooks) > 0; f.Listen != "" || !otherSinks {
		f.Database = cmp.Or(f.Database, Secret{Value: DefaultDatabase})
	}
	if !strings.Contains(f.Database.Value, "://") {
		paths = append(paths, &f.Database.Value)
	}
	if p := f.Parquet; p != nil {
		p.Target, p.FlushInterval = p.Resolved(dir), cmp.Or(p.FlushInterval, timetext.Setting(5*time.Minute))
	}
	if r := f.Redis; r != nil {
		r.MaxLength, paths = cmp.Or(r.MaxLength, 1_000_000), append(paths, &r.URL.File)
	}
	for i := range f.Webhooks {
		w := &f.Webhooks[i]
		w.Name, paths = cmp.Or(w.Name, w.Operator), append(paths, &w.URL.File, &w.Secret.File, &w.CAFile)
	}
	for _, path := range paths {
		if *path != "" && !filepath.IsAbs(*path) {
			*path = filepath.Join(dir, *path)
		}
	}
}

var webhookName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// webhookKinds lists the kinds of events that an operator can get. "jackpot" selects the plays that add a prize.
var webhookKinds = []string{
	"deposit", "withdraw", "reverse", "chargeback", "correction", "play", "jackpot", "incident", "freeze", "resolve", "grant_free_rounds", "cancel_free_rounds",
	"open_wallet", "close_wallet", "open_session", "close_session", "block", "unblock", "block_placed", "block_lifted",
	"set_limits", "sign_out", "operator", "new_epoch", "clock_set_back", "rewind", "gap",
}

func (f *File) validate() error {
	var problems []error
	want := func(ok bool, format string, args ...any) {
		if !ok {
			problems = append(problems, fmt.Errorf(format, args...))
		}
	}
	want((f.TLS.CertFile == "") == (f.TLS.KeyFile == ""), "tls needs both cert_file and key_file")
	want((f.Listen != "") == f.ReportSecret.IsSet(), "reports need both listen and report_secret")
	want(f.Listen == "" || f.Operator == "", "a service that is limited to one operator cannot serve the cluster's reports; remove listen or operator")
	want(f.DetailRetention == 0 || f.DetailRetention >= timetext.Setting(24*time.Hour), "detail_retention must be at least a day, such as 400d; omit it to keep all details")
	if p := f.Parquet; p != nil {
		problems = append(problems, p.Validate("parquet"))
		want(p.FlushInterval > 0, "parquet.flush_interval must be positive, such as 5m")
	}
	if r := f.Redis; r != nil {
		want(r.URL.IsSet(), "redis needs a url")
		want(r.MaxLength > 0, "redis.max_length must be positive")
	}
	if len(f.Webhooks) > 0 {
		problems = append(problems, f.WebhookState.Validate("webhook_state"))
	}
	names := map[string]bool{}
	for i, w := range f.Webhooks {
		want(w.Operator != "" && w.URL.IsSet() && w.Secret.IsSet(), "webhook %d needs an operator, a url and a secret", i+1)
		want(f.Operator == "" || w.Operator == f.Operator, "webhook %d must be for operator %s, like the whole service", i+1, f.Operator)
		want(webhookName.MatchString(w.Name) && !names[w.Name], "webhook %d needs a unique name of at most 64 letters, digits, dots, dashes and underscores", i+1)
		names[w.Name] = true
		for _, kind := range w.Kinds {
			want(slices.Contains(webhookKinds, kind), "webhook %d would never get the kind %q; choose from %s", i+1, kind, strings.Join(webhookKinds, ", "))
		}
	}
	return errors.Join(problems...)
}
