package identity

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/cluster/keystore"
	"github.com/edgereel/edgereel/internal/util/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/transport"
)

// reloadEvery is how often the certificate and CA files are checked for changes.
const reloadEvery = 10 * time.Second

// Certificates keeps the node's endpoints in sync with its certificate and CA files.
type Certificates struct {
	Config *config.Config
	// SetCredentials installs new credentials in the node's endpoints.
	SetCredentials func(*transport.Credentials)
	Metrics        *telemetry.Metrics
	Keys           *keystore.Store
	Log            *slog.Logger

	forBrowsers atomic.Pointer[tls.Certificate]
	reloading   sync.Mutex // one reload at a time
}

// Apply installs the key store's current credentials. If the credentials change during
// the installation, Apply starts over, so that concurrent calls always leave the
// newest credentials installed.
func (c *Certificates) Apply() {
	for applied := (*keystore.View)(nil); applied != c.Keys.View(); {
		applied = c.Keys.View()
		if creds := applied.Credentials; creds != nil {
			c.Metrics.CertificateExpires(creds.NotAfter())
			c.SetCredentials(creds)
		}
		c.updateExpiryMetrics()
	}
}

// updateExpiryMetrics exports when the CA and the staff tokens expire. Neither is
// renewed automatically.
func (c *Certificates) updateExpiryMetrics() {
	if end, known := c.Keys.View().AuthorityEnd(); known {
		c.Metrics.AuthorityExpires(end)
	}
	ends := c.Keys.TokenEnds()
	for _, role := range append(gateway.AllRoles(), token.RolePayments, token.RolePlayerTokens) {
		c.Metrics.TokenExpires(role, ends[role])
	}
}

// LoadForBrowsers loads the certificate for browser.address, if that address is set.
func (c *Certificates) LoadForBrowsers() error {
	if b := c.Config.Browser; b.Address != "" {
		pair, err := loadPair(b.Cert, b.Key)
		if err != nil {
			return fmt.Errorf("load browser.cert %s and browser.key %s: %w", b.Cert, b.Key, err)
		}
		c.forBrowsers.Store(&pair)
		c.Metrics.BrowserCertificate(pair.Leaf.NotBefore, pair.Leaf.NotAfter)
	}
	return nil
}

func loadPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, certErr := os.ReadFile(certFile)
	key, keyErr := secretfile.Read(keyFile)
	if err := errors.Join(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key) //nolint:wrapcheck // the caller names the files
}

// BrowserCertificate returns the current certificate for browsers, or nil.
func (c *Certificates) BrowserCertificate() *tls.Certificate { return c.forBrowsers.Load() }

// Reload reads all certificates from their files again.
func (c *Certificates) Reload() error {
	c.reloading.Lock()
	defer c.reloading.Unlock()
	// The node certificate and the browser certificate come from different issuers, so
	// reload each even if the other fails (PROTOCOL 27).
	return errors.Join(c.reloadOwn(), c.LoadForBrowsers())
}

func (c *Certificates) reloadOwn() error {
	if err := c.Keys.ReadIdentity(); err != nil {
		return fmt.Errorf("reload certificates: %w", err)
	}
	c.Apply()
	c.Log.Info("reloaded the certificate and CAs")
	return nil
}

// Files holds the contents of the certificate, key and CA files. Watch compares
// contents because metadata does not reliably show a change to a mounted or linked
// file.
type Files [nodeFiles + 2]string

// nodeFiles is the number of leading entries in Files that belong to the node's own
// identity. The others are for browsers.
const nodeFiles = 3

// ReadFiles reads the certificate, key and CA files. It returns the zero value if a
// file of the node's own identity is unreadable. An unreadable browser certificate or
// key just leaves its entry empty.
func (c *Certificates) ReadFiles() (files Files) {
	for k, path := range []string{c.Config.Identity.CA, c.Config.Identity.Cert, c.Config.Identity.Key, c.Config.Browser.Cert, c.Config.Browser.Key} {
		if path == "" {
			continue
		}
		content, err := os.ReadFile(path)
		if err != nil && k < nodeFiles {
			return Files{} // the file may be in the middle of being replaced
		}
		files[k] = string(content)
	}
	return files
}

// Watch reloads the certificates whenever the files differ from those last used, until
// ctx is done. A certificate and its key are not replaced atomically, so a reload may
// fail because they do not match. Watch then tries again at the next check.
func (c *Certificates) Watch(ctx context.Context, used Files) {
	tick := time.NewTicker(reloadEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		c.updateExpiryMetrics() // a staff token can expire without any file changing
		files := c.ReadFiles()
		if files == used || files == (Files{}) {
			continue
		}
		if err := c.Reload(); err != nil {
			c.Log.Warn("could not load the new certificates", "error", err)
			continue
		}
		used = files
	}
}
