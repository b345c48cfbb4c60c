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

	"github.com/edgereel/edgereel/internal/keystore"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/transport"
)

// reloadEvery is how often a node looks for new certificates and authorities.
const reloadEvery = 10 * time.Second

// Certificates keeps the endpoints at the certificate and the authorities that their files hold.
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

// Apply gives the endpoints the credentials of the present view. Of two callers at once,
// the later one leaves the newest.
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

// updateExpiryMetrics sets the gauges of what nobody renews but a person.
func (c *Certificates) updateExpiryMetrics() {
	if end, known := c.Keys.View().AuthorityEnd(); known {
		c.Metrics.AuthorityExpires(end)
	}
	ends := c.Keys.TokenEnds()
	for _, role := range gateway.AllRoles() {
		c.Metrics.TokenExpires(role, ends[role])
	}
}

// LoadForBrowsers takes the certificate that browsers see from its files.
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
	// Neither waits for the other: they have different issuers (PROTOCOL 27).
	return errors.Join(c.reloadOwn(), c.LoadForBrowsers())
}

func (c *Certificates) reloadOwn() error {
	if err := c.Keys.ReadIdentity(); err != nil {
		return fmt.Errorf("take new certificates: %w", err)
	}
	c.Apply()
	c.Log.Info("certificate and authorities taken from their files")
	return nil
}

// Files are the contents of the files. They are compared as a whole, because
// files that are mounted or linked change in many ways.
type Files [nodeFiles + 2]string

// nodeFiles come first; the others are those for browsers.
const nodeFiles = 3

// ReadFiles returns the zero value if one of the node's own files cannot be read.
func (c *Certificates) ReadFiles() (files Files) {
	for k, path := range []string{c.Config.Identity.CA, c.Config.Identity.Cert, c.Config.Identity.Key, c.Config.Browser.Cert, c.Config.Browser.Key} {
		if path == "" {
			continue
		}
		content, err := os.ReadFile(path)
		if err != nil && k < nodeFiles {
			return Files{} // it is being replaced, perhaps
		}
		files[k] = string(content)
	}
	return files
}

// Watch reloads when the files have changed. They are written one after the other,
// so that a look in between finds what does not belong together: the next one corrects it.
func (c *Certificates) Watch(ctx context.Context, used Files) {
	tick := time.NewTicker(reloadEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		c.updateExpiryMetrics() // a token that has ended is forgotten by time alone
		files := c.ReadFiles()
		if files == used || files == (Files{}) {
			continue
		}
		if err := c.Reload(); err != nil {
			c.Log.Warn("new certificates are not used", "error", err)
			continue
		}
		used = files
	}
}
