package dev

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

const (
	// seamlessOperatorID is a second brand, because an existing one cannot become seamless.
	seamlessOperatorID = "demo-seamless"
	// sandboxDir holds the files of the sandbox wallet. --fresh removes it.
	sandboxDir = "dev-wallet"
)

// sandboxWallet is the casino's wallet server. It runs in this process, so it outlives any node.
type sandboxWallet struct {
	dir, url, key string
	books         *sandbox.Stored
	server        *http.Server
	work          sync.WaitGroup
}

// startSandbox returns nil unless the wallet is wanted or an earlier run has used it. In that
// case the outbox may still have items for it.
func startSandbox(ctx context.Context, dataDir string, wanted bool) (*sandboxWallet, error) {
	s := &sandboxWallet{dir: filepath.Join(dataDir, sandboxDir)}
	if !wanted && missing(s.dir) {
		return nil, nil
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address(0))
	if err != nil {
		return nil, fmt.Errorf("serve the sandbox wallet: %w", err)
	}
	s.url = "http://" + listener.Addr().String()
	if err := s.openBooks(); err != nil {
		return nil, errors.Join(fmt.Errorf("open the sandbox wallet: %w; --fresh creates a new cluster and wallet", err), listener.Close())
	}
	s.server = &http.Server{ReadHeaderTimeout: 5 * time.Second, Handler: sandbox.NewFaultSwitch(s.books, s.key)}
	s.work.Go(func() { _ = s.server.Serve(listener) }) // Serve returns when close is called
	return s, nil
}

// openBooks also writes the files from which scripts read the URL, the key and the tokens.
func (s *sandboxWallet) openBooks() (err error) {
	s.key = rand.Text()
	w, files := sandbox.New(s.key), map[string]string{"url": s.url, "key": s.key}
	for _, site := range sites {
		files[site.player+".token"] = w.Deposit(site.player, sandbox.Euro(), fundingMinor)
	}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	for name, text := range files {
		if err := durable.WriteFile(s.file(name), []byte(text+"\n"), 0o600); err != nil {
			return err
		}
	}
	s.books, err = sandbox.Store(w, s.dir)
	return err
}

func (s *sandboxWallet) file(name string) string { return filepath.Join(s.dir, name) }

// settings returns the nodes' seamless_wallets. s may be nil.
func (s *sandboxWallet) settings() []config.SeamlessWallet {
	if s == nil {
		return nil
	}
	return []config.SeamlessWallet{{Operator: seamlessOperatorID, URL: s.url, KeyFile: s.file("key")}}
}

// close stops the server. s may be nil.
func (s *sandboxWallet) close() {
	if s != nil {
		_ = errors.Join(s.server.Close(), s.books.Close())
		s.work.Wait()
	}
}

// show prints the wallet's lines of the startup guide.
func (s *sandboxWallet) show(out io.Writer) {
	fmt.Fprintf(out, "  sandbox       %s keeps the balances of the brand %s\n", s.url, seamlessOperatorID)
	fmt.Fprintf(out, "  its files     %s/{key,*.token,%s}\n", s.dir, sandbox.TransactionFile)
}

// brand returns the operator of the cluster file and the pages.
func (c *cluster) brand() string {
	switch {
	case c.o.Wallet.URL != "":
		return ownWalletOperatorID
	case c.o.Seamless:
		return seamlessOperatorID
	}
	return operatorID
}

// createSeamlessBrand does nothing if an earlier run has created the brand.
func (c *cluster) createSeamlessBrand(ctx context.Context, issuer token.Issuer) error {
	adminToken, err := issuer.Operator(operatorID, gateway.AllRoles(), tokenLife)
	if err != nil {
		return fmt.Errorf("issue operator token: %w", err)
	}
	admin := c.client.Operator(adminToken)
	brands, err := admin.Brands(ctx)
	if err == nil && !slices.ContainsFunc(brands, func(b *edgereelv1.Brand) bool { return b.GetOperator() == c.brand() }) {
		_, err = admin.SetBrand(ctx, &edgereelv1.SetBrandRequest{
			Operator: c.brand(), Create: true, Seamless: true, Jurisdiction: new("demo"), Reason: "edgereel dev",
		})
	}
	if err != nil {
		return fmt.Errorf("create the brand %s: %w", c.brand(), err)
	}
	return c.addWalletCurrency(ctx, admin, brands)
}

// addWalletCurrency keeps the stakes of a currency that an earlier run has added.
func (c *cluster) addWalletCurrency(ctx context.Context, admin *client.Operator, brands []*edgereelv1.Brand) error {
	added := c.o.Wallet.addedCurrency()
	isAdded := func(own *edgereelv1.BrandCurrency) bool {
		return own.GetCurrency() == added.GetCurrency() && own.GetExponent() == added.GetExponent()
	}
	hasIt := func(b *edgereelv1.Brand) bool {
		return b.GetOperator() == c.brand() && slices.ContainsFunc(b.GetCurrencies(), isAdded)
	}
	if added == nil || slices.ContainsFunc(brands, hasIt) {
		return nil
	}
	if _, err := admin.SetBrand(ctx, &edgereelv1.SetBrandRequest{Operator: c.brand(), Currencies: []*edgereelv1.BrandCurrency{added}, Reason: "edgereel dev"}); err != nil {
		return fmt.Errorf("add %s to the brand %s: %w", added.GetCurrency(), c.brand(), err)
	}
	return nil
}

// storeCasinoToken gives a wallet the token by which the casino knows its player.
func storeCasinoToken(ctx context.Context, operator *client.Operator, p demoPlayer, id string) error {
	_, err := operator.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{
		Player: p.id, Wallet: id, TtlSeconds: 1, CasinoToken: p.casinoToken,
	})
	if client.CodeOf(err) == "player_blocked" {
		return nil // the user has blocked the player since an earlier run stored the token
	}
	return err
}
