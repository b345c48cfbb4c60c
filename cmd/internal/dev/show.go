package dev

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/termtext"
)

// show prints a timestamped event about a node.
func (c *cluster) show(node, format string, args ...any) {
	fmt.Fprintf(c.o.Out, "%s  %-11s %s\n", time.Now().Format("15:04:05"), node, fmt.Sprintf(format, args...))
}

// showLost reports that node i no longer serves.
func (c *cluster) showLost(i int, how string) {
	n := &c.nodes[i]
	n.up, n.leads, c.lostOne = false, nil, true
	c.show(sites[i].node, "lost: process %d %s", n.pid, how)
}

// showMore prints a continuation line for the previous event.
func (c *cluster) showMore(format string, args ...any) {
	fmt.Fprintf(c.o.Out, "%22s%s\n", "", fmt.Sprintf(format, args...))
}

// showGuide prints one screen with the cluster's addresses and files, commands to try, and
// the URL last. It has no tokens, so that it can be shared.
func (c *cluster) showGuide(took time.Duration, site *web) {
	game := "GAME"
	if len(c.games) > 0 {
		game = c.games[0]
	}
	w := &strings.Builder{}
	fmt.Fprintf(w, "Three regions are up after %.1f s.\n\n", took.Seconds())
	fmt.Fprintf(w, "  %-11s %-9s %-8s %-16s %s\n", "node", "region", "pid", "api", "admin")
	for i, s := range sites {
		fmt.Fprintf(w, "  %-11s %-9s %-8d %-16s %s\n", s.node, s.region, c.nodes[i].pid, c.l.public(i), c.l.admin(i))
	}
	if rtt := c.l.network.rtt; len(rtt) > 0 {
		fmt.Fprintf(w, "  round trips   %s, emulated by the nodes\n", describeRTT(rtt))
	}
	fmt.Fprintf(w, "\n  cluster file  %s\n  logs          %s/nodes/*/node.log\n", c.l.clusterFile(), c.l.dir)
	fmt.Fprintf(w, "  as a brand    --cluster %s\n", c.l.operatorFile())
	if !c.o.NoBackup {
		fmt.Fprintf(w, "  backup        %s\n  backup key    %s\n", c.l.backupDir(), c.l.backupKey())
	}
	if c.casino != nil {
		c.casino.show(w)
	}
	var players []string
	for _, p := range c.file.Players {
		players = append(players, p.Player)
	}
	if own := c.o.Wallet; own.URL != "" {
		fmt.Fprintf(w, "  player        %s of the brand %s, whose balance is kept by %s\n", own.Player, c.brand(), own.URL)
	} else {
		fmt.Fprintf(w, "  players       %s, funded once with %d.%02d %s each\n", strings.Join(players, ", "), fundingMinor/100, fundingMinor%100, currency)
	}
	fmt.Fprintln(w, "\nTry next, in a second terminal:")
	if c.file.CheckOnlyCandidate() != nil {
		fmt.Fprintf(w, "  %s cluster use %s    # you also have a live cluster\n", c.self(), termtext.ShellWord(c.l.clusterFile()))
	}
	fmt.Fprintf(w, "  %s play --game %s --rounds 200\n", c.self(), game)
	fmt.Fprintf(w, "  kill -9 %d    # take down %s during play\n", c.nodes[0].pid, sites[0].region)
	if c.o.Reports {
		fmt.Fprintf(w, "  %s report revenue --by game\n", c.self())
	}
	fmt.Fprintf(w, "  %[1]s ledger verify\n  %[1]s cluster env    # print tokens for curl and your own pages\n", c.self())
	fmt.Fprintf(w, "Press Ctrl-C to stop the cluster. To play and kill a region in a browser, open:\n  %s\n", site.link())
	fmt.Fprint(c.o.Out, w)
}

// compareLeads shows shards that have a new leader. It is silent until a node has been lost,
// so that the first elections do not push the guide off the screen.
func (c *cluster) compareLeads(seen pollResult) {
	if !c.lostOne && slices.ContainsFunc(seen.nodes[:], func(n nodePoll) bool { return !n.answers }) {
		return // a failover is faster than the report of the loss, and is shown after it
	}
	for i, s := range sites {
		n := &c.nodes[i]
		if !n.up {
			continue
		}
		leads := seen.leads[s.node]
		shards := slices.Sorted(maps.Keys(leads))
		// Terms are compared too, because a shard can leave a node and return between two polls.
		elected := slices.ContainsFunc(shards, func(shard uint32) bool { return leads[shard] != n.leads[shard] })
		n.leads = leads
		if elected && c.lostOne {
			c.show(s.node, "leads %s", shardList(shards))
		}
	}
}

func shardList(shards []uint32) string {
	words := make([]string, len(shards))
	for i, shard := range shards {
		words[i] = fmt.Sprint(shard)
	}
	if len(words) == 1 {
		return "shard " + words[0]
	}
	return "shards " + strings.Join(words, ", ")
}
