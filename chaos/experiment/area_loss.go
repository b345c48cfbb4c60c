package experiment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"filippo.io/age"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/node/trust/provision"
)

const (
	faultLoseArea = "lose_area"
	restoreLimit  = 5 * time.Minute
	backupKeyFile = "backup-key.txt"
)

// openBackup creates a backup target and its key.
func (in *spawned) openBackup() (err error) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return err
	}
	in.backup = config.Backup{Target: config.Target{URL: filepath.Join(in.scratch, "backup")}, Recipients: []string{key.Recipient().String()}}
	return errors.Join(os.Mkdir(in.backup.Target.URL, 0o700), os.WriteFile(filepath.Join(in.scratch, backupKeyFile), []byte(key.String()), 0o600))
}

// injectLoseArea kills an area's voters, and deletes the files of all or all but the first.
func injectLoseArea(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	if err := in.killAll(ctx, nodes); err != nil {
		return effect{heal: in.restartAll(nodes)}, err
	}
	died, interval, lost := time.Now(), in.backup.Interval(), nodes
	command := []string{"backup", "restore", "--target", in.backup.Target.URL, "--as", "takeover"}
	dir, _, err := in.cluster.NodeConfig(nodes[0])
	if i.With["disks"] == "2" {
		command, interval, lost = []string{"cluster", "recover", "--config", filepath.Join(dir, "node.yaml")}, 0, nodes[1:]
	}
	for _, name := range lost {
		err = errors.Join(err, in.cluster.ReplaceFiles(name, ""))
	}
	return effect{says: "with edgereel " + strings.Join(command[:2], " "), heal: func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreLimit)
		defer cancel()
		result, err := in.restoreArea(ctx, command, i.Whom.Area, nodes)
		if err != nil {
			return err
		}
		r := in.run
		r.mu.Lock()
		r.timeline.Losses = append(r.timeline.Losses, undone.NewLoss(died, interval, result))
		r.mu.Unlock()
		if err := in.cluster.Await(ctx); err != nil || r.casino == nil {
			return err
		}
		_, err = in.cluster.Administer(ctx, r.token, "operator", "set", seamlessOperator, "--resume-outbox", "--reason", "chaos run")
		return err
	}}, err
}

// restoreArea follows the runbook, but does not wait for the old hosts, which are dead.
func (in *spawned) restoreArea(ctx context.Context, command []string, area string, nodes []string) (*restore.Result, error) {
	out := filepath.Join(in.scratch, fmt.Sprint("restored-", time.Now().UnixNano()))
	command = append(command, "--area", area, "--identity", filepath.Join(in.scratch, backupKeyFile), "--out", out, "--wait", "0s", "--yes", "--json")
	text, err := in.cluster.Administer(ctx, in.run.token, command...)
	for isTooEarly(err) && wait.For(ctx, time.Second) {
		text, err = in.cluster.Administer(ctx, in.run.token, command...)
	}
	if err != nil {
		return nil, err
	}
	var report struct{ Restored restore.Result }
	err = json.Unmarshal(text, &report)
	for _, name := range nodes {
		err = errors.Join(err, in.cluster.ReplaceFiles(name, provision.Folder(out).Node(name)), in.cluster.Start(name))
	}
	return &report.Restored, err
}

// isTooEarly reports whether a restore was refused because the other areas have not noticed the loss.
func isTooEarly(err error) bool {
	return err != nil && (strings.Contains(err.Error(), "is running: stop every voter") || strings.Contains(err.Error(), "the registry has no leader"))
}

// playThroughLosses gives each player a client, and a new token whenever a restore has revoked theirs.
func (r *run) playThroughLosses(ctx context.Context, all load.Config) error {
	errs := make([]error, len(all.Seats))
	var players sync.WaitGroup
	shards := map[string]uint32{}
	for i, seat := range all.Seats {
		shard, _ := r.walletShards.Load(seat.Wallet)
		shards[seat.Player], _ = shard.(uint32)
		cfg, issuer := all, r.paymentToken()
		cfg.Seats, cfg.Seed = []load.Seat{seat}, all.Seed+uint64(i)<<32
		req := &edgereelv1.IssuePlayerTokenRequest{Player: seat.Player, Wallet: seat.Wallet, TtlSeconds: tokenSeconds}
		if _, funded := r.funded.Load(seat.Wallet); !funded {
			issuer, req.CasinoToken = r.casino.token, sandbox.Token(seat.Player, currency)
		}
		players.Go(func() {
			for errs[i] = usual(ctx, cfg); mustRelaunch(errs[i]) && wait.For(ctx, time.Second); errs[i] = usual(ctx, cfg) {
				if issued, err := r.client.Operator(issuer).IssuePlayerToken(ctx, req); err == nil { // otherwise the player ends here again
					cfg.Seats[0].Token = issued.GetToken()
				}
			}
		})
	}
	players.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.timeline.PlayerShards = shards
	return errors.Join(errs...)
}

// mustRelaunch reports whether a restore has ended a player's game. A round that waits for its
// prize is frozen until that is paid.
func mustRelaunch(err error) bool {
	return client.CodeOf(err) == "token_revoked" || err != nil && strings.Contains(err.Error(), "is frozen")
}
