package node_test

import (
	"path/filepath"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/testkit/pools"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

// The times at which playForRecovery copies a node's data.
const (
	beforeThePool = iota
	claimWaiting
	afterTwoWins
)

// playForRecovery pays ranges of 1,001 and 501. It returns copies of the registry's node and the winner's.
func (c *potCluster) playForRecovery() (registry, shard [3]config.Config) {
	stop := func(i int) config.Config {
		c.kill(i)
		return withCopiedData(c.T, c.configs[i])
	}
	c.via = 1
	p := c.newPlayer("acme", "us-east", tableGame)
	registry[beforeThePool] = stop(0)
	c.revive(0)
	c.setPools("acme", pools.Certain("gold", 100, tableGame))
	c.fund("acme", 1000)
	registry[claimWaiting] = stop(0)
	first := p.next()
	returns(c.T, "jackpot_pending", p.plays().Play, first)
	shard[claimWaiting] = stop(1)
	c.revive(0)
	c.revive(1)
	p.wins(first, 1000+bareMinor)
	c.fund("acme", 500)
	p.wins(p.next(), 500+bareMinor)
	registry[afterTwoWins], shard[afterTwoWins] = stop(0), stop(1)
	c.kill(brandEdge)
	return registry, shard
}

// recoverAs starts the first node as a new cluster, and returns an administrator's token.
func (c *potCluster) recoverAs(id string, cfg, other config.Config) string {
	cfg.Shards[1].Voters = []string{cfg.Node}
	_, err := rebuild.Recover(c.Context(), cfg, id, rebuild.RecoverOptions{From: []string{other.Data}, AllowMissing: true})
	must(c.T, err)
	ca, err := transport.NewAuthority(transport.AuthorityConfig{Cluster: id, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour)})
	must(c.T, err)
	dir := filepath.Join(c.dir, id)
	c.issue(c.T, ca, dir, transport.Identity{Cluster: id, Region: cfg.Region, Node: cfg.Node, Role: transport.RoleNode}, time.Hour)
	cfg.Identity.CA, cfg.Identity.Cert, cfg.Identity.Key = filepath.Join(dir, transport.CAFile), filepath.Join(dir, transport.CertFile), filepath.Join(dir, transport.KeyFile)
	cfg.Cluster = id
	c.configs[0], c.via = cfg, 0
	c.revive(0)
	admin, err := c.issuer(c.T, id, 0).Operator("sre", []string{token.RoleAdmin}, time.Hour)
	must(c.T, err)
	return admin
}

func TestRecover_UnevenJackpots(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for name, tc := range map[string]struct {
		registry, shard                       int
		paidMinor, restoredMinor, unpaidMinor int64
	}{
		"the registry lacks the pool": {beforeThePool, afterTwoWins, 1502, 1500, 0},
		"the registry is older":       {claimWaiting, afterTwoWins, 1502, 500, 0},
		"the shard is older":          {afterTwoWins, claimWaiting, 1502, 1, 501},
		"both lack the award":         {claimWaiting, claimWaiting, 1001, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withPots(t, registryApart, func(c *potCluster) {
				registry, shard := c.playForRecovery()
				brands := c.brands(c.recoverAs("test-2", registry[tc.registry], shard[tc.shard]))
				var list *edgereelv1.ListJackpotsResponse
				c.until("every claim is paid", func() (any, bool) {
					list = retried(c.T, brands.ListJackpots, &edgereelv1.ListJackpotsRequest{WithShards: true})
					return list, !list.GetRestoring() && list.GetWaitingClaims() == 0 && len(list.GetUnreadShards()) == 0 &&
						len(list.GetJackpots()) == 1 && len(list.GetAccounts()) == 1 && list.GetAccounts()[0].GetPaidMinor() == tc.paidMinor
				})
				a := list.GetAccounts()[0]
				if a.GetFundMinor() != 0 || a.GetRestored().GetMinor() != tc.restoredMinor || a.GetUnpaidMinor() != tc.unpaidMinor || list.GetJackpots()[0].GetStatus() != "held" {
					c.Errorf("got {%v}, want a held and empty pot with %+v", list, tc)
				}
			})
		})
	}
}
