package nodecmd

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/node/config"
)

const (
	reloadPath = "/reload"
	// fileHeader carries the SHA-256 of node.yaml. The admin server has no
	// authentication, so a caller must prove that it can read the file before it sees
	// configuration values.
	fileHeader = "Edgereel-Config"
	reloadTime = 30 * time.Second
)

// ErrAnswerLost means that no response arrived, so the reload may or may not have
// happened.
var ErrAnswerLost = errors.New("the node's response was lost; run again with --dry-run to see which changes are still pending")

// Reloaded is the result of a reload.
type Reloaded struct {
	Changes []config.Change `json:"changes"`
	// Refusal explains why no change was applied. It is empty on success.
	Refusal string `json:"refusal"`
}

type reloadOrder struct {
	dryRun bool
	answer chan Reloaded
}

// reloadOn starts a goroutine that reloads the node's certificates and configuration
// on every SIGHUP and POST /reload. The goroutine owns p.cfg until the returned
// function stops it.
func (p *process) reloadOn(ctx context.Context, n Node, mux *http.ServeMux, log *slog.Logger) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	orders := make(chan reloadOrder)
	mux.HandleFunc("POST "+reloadPath, func(w http.ResponseWriter, r *http.Request) {
		if digest, err := digestOf(r.Context(), p.path); err != nil || subtle.ConstantTimeCompare([]byte(digest), []byte(r.Header.Get(fileHeader))) != 1 {
			http.Error(w, "the node was started with another file, or cannot read it", http.StatusForbidden)
			return
		}
		order := reloadOrder{r.FormValue("dry_run") == "true", make(chan Reloaded, 1)}
		select {
		case orders <- order:
			_ = json.NewEncoder(w).Encode(<-order.answer) //nolint:errchkjson // fails only if the caller disconnected
		case <-ctx.Done():
			http.Error(w, "the node is shutting down", http.StatusServiceUnavailable)
		}
	})
	var work sync.WaitGroup
	work.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-p.hangups:
				p.reload(ctx, n, false, log)
			case order := <-orders:
				order.answer <- p.reload(ctx, n, order.dryRun, log)
			}
		}
	})
	return func() { cancel(); work.Wait() }
}

// reload reloads the certificates and then the configuration. Certificates are
// reloaded even if node.yaml is invalid, because they may be about to expire.
func (p *process) reload(ctx context.Context, n Node, dryRun bool, log *slog.Logger) (r Reloaded) {
	var err error
	if reloads, ok := n.(interface{ Reload() error }); ok && !dryRun {
		err = reloads.Reload()
	}
	if err == nil {
		r.Changes, err = p.reconfigure(ctx, n, dryRun)
	}
	if err != nil {
		r.Refusal = err.Error()
	}
	switch {
	case dryRun:
	case err != nil:
		log.Error("reload failed; keeping the current configuration", "error", err)
	default:
		for _, c := range r.Changes {
			log.Warn("the configuration changed", "setting", c.Key+": "+c.From+" -> "+c.To)
		}
	}
	return r
}

func (p *process) reconfigure(ctx context.Context, n Node, dryRun bool) ([]config.Change, error) {
	next, digest, err := loadConfig(ctx, p.path)
	if err != nil {
		return nil, err
	}
	live, ok := n.(interface{ Reconfigure(config.Config) error })
	changes, fixed := p.cfg.Changes(next), []string{}
	for _, c := range changes {
		if !c.Live || !ok {
			fixed = append(fixed, c.Key)
		}
	}
	if len(fixed) > 0 {
		return changes, fmt.Errorf("%s cannot change while the node runs: restart it, or revert the change", strings.Join(fixed, ", "))
	}
	if len(changes) > 0 && !dryRun {
		if err = live.Reconfigure(next); err == nil {
			p.cfg = next
		}
	}
	if records, ok := n.(interface{ SettingsReloaded(string) }); ok && err == nil && !dryRun {
		p.digest = digest
		records.SettingsReloaded(digest)
	}
	return changes, err
}

func digestOf(ctx context.Context, path string) (string, error) {
	text, err := stall.OnFile(ctx, path, func() ([]byte, error) { return bounded.ReadFile(path, bounded.TextBytes) })
	return fmt.Sprintf("%x", sha256.Sum256(text)), err
}

// Reload asks a node on this host to reload its configuration. The path of the
// configuration file identifies the node.
func Reload(ctx context.Context, path string, dryRun bool) (r Reloaded, _ error) {
	cfg, err := config.Read(path)
	if err != nil {
		return r, err
	}
	ctx, cancel := context.WithTimeout(ctx, reloadTime)
	defer cancel()
	digest, unread := digestOf(ctx, path)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, fmt.Sprintf("http://%s%s?dry_run=%t", cfg.Addresses.Admin, reloadPath, dryRun), http.NoBody)
	if err = errors.Join(unread, err); err != nil {
		return r, err
	}
	request.Header.Set(fileHeader, digest)
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return r, fmt.Errorf("no node responds at addresses.admin (run this on its host; a new address needs a restart): %w", err)
	}
	if err != nil {
		return r, fmt.Errorf("%w: %w", ErrAnswerLost, err)
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotFound {
		return r, fmt.Errorf("the node at %s is still starting: retry when it is ready", cfg.Addresses.Admin)
	}
	text, err := bounded.Read(response.Body, bounded.TextBytes)
	if err != nil {
		return r, fmt.Errorf("%w: %w", ErrAnswerLost, err)
	}
	if json.Unmarshal(text, &r) != nil {
		return r, fmt.Errorf("%s responded with %.200q", cfg.Addresses.Admin, strings.TrimSpace(string(text)))
	}
	return r, nil
}
