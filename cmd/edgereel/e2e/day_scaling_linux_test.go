package e2e

import (
	"syscall"
)

// moveShards adds a second voter to a region, moves every shard and the registry's vote to
// it and back, and removes it. Later acts run with the placement in the registry.
func (d *day) moveShards() {
	const old, added = "ap-1", "ap-2"
	d.addNode(added, "voter", "--empty")
	for _, nodes := range [][2]string{{old, added}, {added, old}} {
		from, to := nodes[0], nodes[1]
		var report rebalanced
		d.ask(&report, "cluster", "rebalance", "--drain", from, "--undrain", to, "--yes", "--pause", "0s")
		for _, host := range report.Hosts {
			if report.State != "finished" || (len(host.Shards) == 0) != (host.Node == from) {
				d.t.Fatalf("%s: after draining %s, the report is %+v", d.act, from, report)
			}
		}
		d.awaitPlay()
	}
	d.stopNode(added, syscall.SIGTERM)
	d.forwarders[added].Close()
	d.ok(d.run("cluster", "revoke", "node", added))
	d.login()
	d.awaitHealthy()
}

// addShard adds a shard and starts players on it. Later acts use its wallets too.
func (d *day) addShard() {
	region := regionOf(founders[d.shards%len(founders)])
	d.ok(d.run("cluster", "rebalance", "--add-shards", region+"=1", "--yes", "--pause", "0s"))
	d.shards++
	accounts := d.accountsOn(uint32(d.shards), 4)
	d.exploiters = append(d.exploiters, accounts[3])
	d.startPlayer(accounts[0])
	d.startSeamlessPlayerOn(uint32(d.shards), region)
	if !d.done.has("promotion") {
		d.promoted = append(d.promoted, accounts[1])
	}
	if !d.done.has("odd-stakes") {
		d.carrying = append(d.carrying, accounts[2])
	}
}
