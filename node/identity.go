package node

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
)

// identityEvery is how often a node looks for new certificates and authorities.
const identityEvery = 10 * time.Second

// identity keeps the endpoints at the certificate and the authorities that their files hold.
type identity struct {
	cfg       *config.Config
	endpoints *endpoints
	metrics   *telemetry.Metrics
	keys      *keystore.Store
	log       *slog.Logger

	forBrowsers atomic.Pointer[tls.Certificate]
	reloading   sync.Mutex // one reload at a time
}

// apply gives the endpoints the credentials of the present view. Of two callers at once,
// the later one leaves the newest.
func (i *identity) apply() {
	for applied := (*keystore.View)(nil); applied != i.keys.View(); {
		applied = i.keys.View()
		if creds := applied.Credentials; creds != nil {
			i.metrics.CertificateExpires(creds.NotAfter())
			i.endpoints.mesh.SetCredentials(creds)
			if i.endpoints.public != i.endpoints.mesh {
				i.endpoints.public.SetCredentials(creds)
			}
		}
		i.showEnds()
	}
}

// showEnds sets the gauges of what nobody renews but a person.
func (i *identity) showEnds() {
	if end, known := i.keys.View().AuthorityEnd(); known {
		i.metrics.AuthorityExpires(end)
	}
	ends := i.keys.TokenEnds()
	for _, role := range gateway.AllRoles() {
		i.metrics.TokenExpires(role, ends[role])
	}
}

// loadForBrowsers takes the certificate that browsers see from its files.
func (i *identity) loadForBrowsers() error {
	if b := i.cfg.Browser; b.Address != "" {
		pair, err := loadPair(b.Cert, b.Key)
		if err != nil {
			return fmt.Errorf("load browser.cert %s and browser.key %s: %w", b.Cert, b.Key, err)
		}
		i.forBrowsers.Store(&pair)
		i.metrics.BrowserCertificate(pair.Leaf.NotBefore, pair.Leaf.NotAfter)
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

// Reload takes the certificate, its key and the trusted authorities from their files
// again. New connections use them at once; open ones whose peer is no longer trusted
// end. The certificate for browsers is taken too. Of one that fails, the node keeps what it had.
func (n *Node) Reload() error { return n.identity.reload() }

func (i *identity) reload() error {
	i.reloading.Lock()
	defer i.reloading.Unlock()
	// Neither waits for the other: they have different issuers (PROTOCOL 27).
	return errors.Join(i.reloadOwn(), i.loadForBrowsers())
}

func (i *identity) reloadOwn() error {
	if err := i.keys.ReadIdentity(); err != nil {
		return fmt.Errorf("take new certificates: %w", err)
	}
	i.apply()
	i.log.Info("certificate and authorities taken from their files")
	return nil
}

// identityFiles are the contents of the files. They are compared as a whole, because
// files that are mounted or linked change in many ways.
type identityFiles [ownFiles + 2]string

// ownFiles come first; the others are those for browsers.
const ownFiles = 3

func (i *identity) read() (files identityFiles) {
	for k, path := range []string{i.cfg.Identity.CA, i.cfg.Identity.Cert, i.cfg.Identity.Key, i.cfg.Browser.Cert, i.cfg.Browser.Key} {
		if path == "" {
			continue
		}
		content, err := os.ReadFile(path)
		if err != nil && k < ownFiles {
			return identityFiles{} // it is being replaced, perhaps
		}
		files[k] = string(content)
	}
	return files
}

// watch reloads when the files have changed. They are written one after the other,
// so that a look in between finds what does not belong together: the next one corrects it.
func (i *identity) watch(ctx context.Context, used identityFiles) {
	tick := time.NewTicker(identityEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		i.showEnds() // a token that has ended is forgotten by time alone
		files := i.read()
		if files == used || files == (identityFiles{}) {
			continue
		}
		if err := i.reload(); err != nil {
			i.log.Warn("new certificates are not used", "error", err)
			continue
		}
		used = files
	}
}
