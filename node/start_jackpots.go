package node

import (
	"github.com/edgereel/edgereel/node/jackpots"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/wallet"
)

func (n *Node) newPots() *jackpots.Service {
	return jackpots.New(jackpots.Config{
		Cluster: n.cfg.Cluster, Node: n.cfg.Node, Registry: n.registry, Mesh: n.rpc, Shards: n.shardIDs, Voters: n.roster.AlivePeers, Reports: n.jackpotReports,
		Fenced:  func() bool { return n.fence.ReplacedBy() != "" || n.fence.Refusal(replica.RegistryGroup) != nil },
		ByToken: n.approvals().ByToken, OnStep: n.opts.OnJackpotStep, Metrics: n.tel.Metrics, Now: n.clock.Now, Log: n.log,
	})
}

func (n *Node) jackpotReports() (reports []wallet.JackpotReport) {
	for _, r := range n.replicas.All() {
		if r.Group.Leads() {
			r.Group.View(func(sh *wallet.Shard) { reports = append(reports, sh.JackpotReport()) })
		}
	}
	return reports
}
