package config

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/go-viper/mapstructure/v2"
	"github.com/knadh/koanf/providers/env/v2"
	"github.com/knadh/koanf/v2"
	yamlv3 "go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/yamledit"
)

const envPrefix = "EDGEREEL_"

// Load reads the configuration at path, applies overrides from the environment, fills
// in defaults and validates the result. Every failure is an *Error.
func Load(path string) (Config, error) { return LoadWith(path, os.Environ()) }

// LoadWith is like Load but uses environ, which has the format of os.Environ.
func LoadWith(path string, environ []string) (Config, error) {
	return load(path, environ, io.Discard)
}

// LoadWithDigest is like LoadWith, and also returns a SHA-256 of what it has read: the line
// "edgereel-settings", the file, and a sorted NAME=VALUE line for each variable that overrides it.
// The first line makes the digest safe to publish, because the file's own authorizes a reload.
func LoadWithDigest(path string, environ []string) (Config, string, error) {
	sum := sha256.New()
	fmt.Fprintln(sum, "edgereel-settings")
	c, err := load(path, environ, sum)
	return c, fmt.Sprintf("%x", sum.Sum(nil)), err
}

func load(path string, environ []string, sources io.Writer) (Config, error) {
	c, err := read(path, environ, sources)
	writtenRatio := c.Telemetry.TraceRatio
	if err == nil {
		err = errors.Join(c.Complete(), c.checkFiles())
	}
	if slices.ContainsFunc(environ, func(v string) bool { return strings.HasPrefix(v, "OTEL_TRACES_SAMPLER=") }) {
		c.Telemetry.TraceRatio = writtenRatio // the default must not override that variable
	}
	if err != nil {
		return Config{}, inFile(path, err)
	}
	return c, nil
}

// Complete fills in defaults and calls Validate.
func (c *Config) Complete() error {
	c.setDefaults()
	return c.Validate()
}

// Read is Load without the checks, for a file that is not complete yet.
func Read(path string) (Config, error) {
	c, err := read(path, os.Environ(), io.Discard)
	if err != nil {
		return Config{}, inFile(path, err)
	}
	c.setDefaults()
	return c, nil
}

// read copies the file and the variables that it uses to sources.
func read(path string, environ []string, sources io.Writer) (Config, error) {
	saved, err := bounded.ReadFile(path, bounded.TextBytes)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Config{}, problem("--config", "there is no such file; pass the path of the node's configuration file")
	case err != nil:
		return Config{}, problem("--config", "cannot be read: %v", err)
	}
	text, err := textfile.Read(bytes.NewReader(saved))
	if err != nil {
		return Config{}, problem("", "%v", err)
	}
	absolute, err := filepath.Abs(path)
	if err != nil {
		return Config{}, problem("--config", "cannot resolve the path: %v", err)
	}
	k := koanf.New(".")
	if err := k.Load(yamlProvider(text), nil); err != nil {
		return Config{}, problem("", "not valid YAML: %v", err)
	}
	if err := RequireProtections(text); err != nil {
		return Config{}, problem("", "%v", err)
	}
	overlay := envOverlay{kinds: envKinds()}
	provider := env.Provider(".", env.Opt{
		Prefix:        envPrefix,
		TransformFunc: overlay.transform,
		EnvironFunc:   func() []string { return environ },
	})
	if err := k.Load(provider, nil); err != nil {
		return Config{}, problem("", "read the environment: %v", err)
	}
	slices.Sort(overlay.used)
	fmt.Fprintf(sources, "%s%s", saved, strings.Join(overlay.used, ""))
	c, err := decode(k)
	if err := errors.Join(append(overlay.problems, err)...); err != nil {
		return Config{}, err
	}
	c.resolvePaths(filepath.Dir(absolute))
	return c, nil
}

// yamlProvider is the text of a node.yaml, as a koanf.Provider.
type yamlProvider []byte

func (p yamlProvider) ReadBytes() ([]byte, error) { return p, nil }

func (p yamlProvider) Read() (map[string]any, error) {
	var settings map[string]any
	err := yamledit.Unmarshal(p, &settings)
	return settings, err
}

// RequireProtections refuses a node.yaml or a plan in which an empty value would weaken a protection.
// Other keys may be empty, so that a harmless mistake does not stop a node.
func RequireProtections(text []byte) error {
	return yamledit.RequireValues(text, "approvals", "second_approver", "min_cycle_ms", "max_stake_minor", "floor_rtp", "ca_file", "retention_hours",
		"player_per_second", "operator_per_second", "address_per_second", "expired_per_second", "failed_auth_per_second", "block_after_refusals")
}

// decode converts the merged settings to a Config and rejects unknown keys. It does
// not use the YAML library's KnownFields option, which would miss environment
// overrides. That option is also case-sensitive, so it would reject files that v0.1.0
// accepts.
func decode(k *koanf.Koanf) (Config, error) {
	var c Config
	var meta mapstructure.Metadata
	err := k.UnmarshalWithConf("", &c, koanf.UnmarshalConf{DecoderConfig: &mapstructure.DecoderConfig{
		DecodeHook: mapstructure.DecodeHookFuncType(wholeNumbers),
		Metadata:   &meta,
		Result:     &c,
		TagName:    "koanf",
	}})
	if err != nil {
		return Config{}, problem("", "%s", strings.ReplaceAll(err.Error(), "\n", " "))
	}
	var unknown []error
	slices.Sort(meta.Unused)
	for _, key := range meta.Unused {
		unknown = append(unknown, problem(key, "unknown key; remove it or correct its name"))
	}
	return c, errors.Join(unknown...)
}

// wholeNumbers rejects a value such as 1.5 for an integer field. The decoder would
// silently truncate it.
func wholeNumbers(from, to reflect.Type, data any) (any, error) {
	whole := to.Kind() >= reflect.Int && to.Kind() <= reflect.Uint64
	if f, ok := data.(float64); ok && whole {
		return nil, fmt.Errorf("expected a whole number, got %v", f)
	}
	return data, nil
}

// envKinds lists the keys the environment may set, with their kinds.
func envKinds() map[string]reflect.Kind {
	kinds := map[string]reflect.Kind{
		"node": reflect.String, "region": reflect.String,
		"data": reflect.String, "roles": reflect.Slice,
	}
	for section := range reflect.TypeFor[Config]().Fields() {
		// Operators' own scripts may set variables such as EDGEREEL_BACKUP_DIR, which
		// must not stop a node.
		if section.Type.Kind() != reflect.Struct || section.Name == "Backup" {
			continue
		}
		for field := range section.Type.Fields() {
			kinds[section.Tag.Get("koanf")+"."+field.Tag.Get("koanf")] = field.Type.Kind()
		}
	}
	return kinds
}

// envOverlay converts environment variables to configuration keys and collects errors.
type envOverlay struct {
	kinds    map[string]reflect.Kind
	problems []error
	used     []string
}

func (o *envOverlay) transform(name, value string) (string, any) {
	key := strings.ToLower(strings.TrimPrefix(name, envPrefix))
	section, rest, sectioned := strings.Cut(key, "_")
	if _, top := o.kinds[key]; sectioned && !top {
		if !o.knowsSection(section) {
			return "", nil
		}
		key = section + "." + rest
	}
	kind, known := o.kinds[key]
	switch {
	case !known && !sectioned, value == "": // an empty variable must not erase the file's value
		return "", nil
	case !known:
		o.problems = append(o.problems, problem(name, "section %q has no key %q; unset the variable or correct its name", section, rest))
		return "", nil
	}
	parsed, err := parseAs(kind, value)
	if err != nil {
		o.problems = append(o.problems, problem(name, "%v", err))
		return "", nil
	}
	o.used = append(o.used, name+"="+value+"\n")
	return key, parsed
}

func (o *envOverlay) knowsSection(section string) bool {
	for key := range o.kinds {
		if strings.HasPrefix(key, section+".") {
			return true
		}
	}
	return false
}

func parseAs(kind reflect.Kind, value string) (any, error) {
	switch kind {
	case reflect.Slice:
		return strings.Split(value, ","), nil
	case reflect.Int, reflect.Int64, reflect.Uint64:
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%q is not a whole number", value)
		}
		return n, nil
	case reflect.Bool:
		b, err := strconv.ParseBool(value)
		if err != nil {
			return nil, fmt.Errorf("%q is not true or false", value)
		}
		return b, nil
	case reflect.Float64:
		f, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return nil, fmt.Errorf("%q is not a number", value)
		}
		return f, nil
	default:
		return value, nil
	}
}

// paths returns the fields that hold file or directory paths, by key.
func (c *Config) paths() map[string]*string {
	return map[string]*string{
		"data":        &c.Data,
		"identity.ca": &c.Identity.CA, "identity.cert": &c.Identity.Cert, "identity.key": &c.Identity.Key,
		"browser.cert": &c.Browser.Cert, "browser.key": &c.Browser.Key,
		"keys.seeds": &c.Keys.Seeds, "keys.tokens": &c.Keys.Tokens, "keys.directory": &c.Keys.Directory, "keys.authority": &c.Keys.Authority,
	}
}

func (c *Config) resolvePaths(folder string) {
	c.Backup.Target = c.Backup.Target.Resolved(folder)
	c.Storage.Archive.Target = c.Storage.Archive.Target.Resolved(folder)
	for i, p := range c.RestoredFrom {
		c.RestoredFrom[i].Target = p.Target.Resolved(folder)
	}
	paths := append(slices.Collect(maps.Values(c.paths())), &c.Storage.Archive.Folder, &c.Analytics.SecretFile)
	for i := range c.SeamlessWallets {
		paths = append(paths, &c.SeamlessWallets[i].KeyFile, &c.SeamlessWallets[i].CAFile)
	}
	for _, path := range paths {
		if *path != "" && !filepath.IsAbs(*path) {
			*path = filepath.Join(folder, *path)
		}
	}
}

// Write atomically stores the configuration as YAML in a file that only its owner can
// read.
func (c Config) Write(path string) error {
	text, err := yamlv3.Marshal(c)
	if err != nil {
		return fmt.Errorf("encode configuration: %w", err)
	}
	if err := durable.WriteFile(path, text, 0o600); err != nil {
		return fmt.Errorf("write configuration: %w", err)
	}
	return nil
}
