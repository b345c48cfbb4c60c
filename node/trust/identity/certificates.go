package identity

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/transport"
)

// Certificates keeps the node's endpoints in sync with its certificate and CA files.
type Certificates struct {
	Config *config.Config
	// SetCredentials installs new credentials in the node's endpoints.
	SetCredentials func(*transport.Credentials)
	Metrics        *telemetry.Metrics
	Keys           *keystore.Store
	Log            *slog.Logger

	forBrowsers atomic.Pointer[tls.Certificate]
	// These allow one load at a time, so that the newest files win.
	loadingOwn, loadingForBrowsers sync.Mutex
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
		c.UpdateExpiryMetrics()
	}
}

// UpdateExpiryMetrics exports when the CA and the staff tokens expire. Neither is
// renewed automatically.
func (c *Certificates) UpdateExpiryMetrics() {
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
	c.loadingForBrowsers.Lock()
	defer c.loadingForBrowsers.Unlock()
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
	cert, certErr := textfile.ReadUnchecked(certFile)
	key, keyErr := secretfile.ReadText(keyFile)
	if err := errors.Join(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key) //nolint:wrapcheck // the caller names the files
}

// BrowserCertificate returns the current certificate for browsers, or nil.
func (c *Certificates) BrowserCertificate() *tls.Certificate { return c.forBrowsers.Load() }

// Files returns the node's certificate and the one for browsers. They come from different issuers, so
// each is loaded even if the other fails (PROTOCOL 27).
func (c *Certificates) Files() []File {
	own, b := c.Config.Identity, c.Config.Browser
	files := []File{{Setting: "identity", Paths: []string{own.Cert, own.Key, own.CA}, Load: c.reloadOwn, StopsStart: true}}
	if b.Address != "" {
		files = append(files, File{Setting: "browser", Paths: []string{b.Cert, b.Key}, Load: c.LoadForBrowsers, StopsStart: true})
	}
	return files
}

// Reload reads all certificates from their files again.
func (c *Certificates) Reload(ctx context.Context) error {
	return errors.Join(forEach(c.Files(), func(_ int, f File) error {
		_, err := f.loadUnless(ctx, "")
		return err
	})...)
}

func (c *Certificates) reloadOwn() error {
	c.loadingOwn.Lock()
	defer c.loadingOwn.Unlock()
	if err := c.Keys.ReadIdentity(); err != nil {
		return fmt.Errorf("reload certificates: %w", err)
	}
	c.Apply()
	c.Log.Info("reloaded the certificate and CAs")
	return nil
}
