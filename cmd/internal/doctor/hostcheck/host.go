package hostcheck

import (
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
)

// AddHost adds the diagnostics of a node on this machine. The node need not be
// running.
func (b *Bundle) AddHost(cfg config.Config) error {
	text, err := yaml.Marshal(redacted(cfg))
	if err != nil {
		return fmt.Errorf("write the configuration: %w", err)
	}
	if err := b.Add("host/node.yaml", text); err != nil {
		return err
	}
	if err := b.AddJSON("host/findings.json", Beside(cfg)); err != nil {
		return err
	}
	if remains, err := rebuild.Remains(cfg, rebuild.RecoverOptions{}); err != nil {
		b.Lacks("the stored state of each shard", err)
	} else if err := b.AddJSON("host/shards.json", remains); err != nil {
		return err
	}
	files, err := listing(cfg.Data)
	if err != nil {
		b.Lacks("the listing of the data directory", err)
		return nil
	}
	return b.Add("host/files.txt", []byte(files))
}

// redacted returns cfg with the OTLP endpoint reduced to scheme and host, because the
// rest of the URL may contain credentials. Keys need no redaction: the configuration
// holds only their file names.
func redacted(cfg config.Config) config.Config {
	if at, err := url.Parse(cfg.Telemetry.OTLPEndpoint); err == nil && at.Host != "" {
		cfg.Telemetry.OTLPEndpoint = (&url.URL{Scheme: at.Scheme, Host: at.Host}).String()
	} else if cfg.Telemetry.OTLPEndpoint != "" {
		cfg.Telemetry.OTLPEndpoint = "left out"
	}
	return cfg
}

// listing returns the size, modification time, mode and name of each file in a
// directory tree. It does not read the files.
func listing(folder string) (string, error) {
	var text strings.Builder
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return nil //nolint:nilerr // a running node removes files
		}
		name, err := filepath.Rel(folder, path)
		fmt.Fprintf(&text, "%12d  %s  %s  %s\n", info.Size(), info.ModTime().UTC().Format(time.RFC3339), info.Mode(), name)
		return err
	})
	if err != nil {
		return "", fmt.Errorf("list %s: %w", folder, err)
	}
	return text.String(), nil
}
