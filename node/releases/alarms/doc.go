// Package alarms records the RTP alarms of releases in the registry, and suspends modes that
// overpay (PROTOCOL 45).
//
// Package canary tests all rounds of a mode together, from the ledger's tallies. Each round
// has the same weight there, so a few players who exploit a game disappear among many who
// do not, or behind a long history. In this package, each shard's leader therefore follows
// its journal and tests recent rounds by group: those of each wallet, those of each range of
// stakes, and all of them.
//
// # The test
//
// Let x be a round's win per unit of cost, and suppose that no strategy gives it an
// expectation above the limit L. For a bet b between 0 and 1, the product of
// 1 - b + b*x/L over a group's rounds, from any round on, is then a nonnegative
// supermartingale. By Ville's inequality, it ever reaches T with a probability of at most 1/T.
// That holds for any distribution of wins and any choice of stakes. An open round counts
// with what it has won so far, which only lowers the product, so a player cannot cause an
// alarm by leaving bad rounds open.
//
// Each round can begin one product per bet and group. The threshold is that number times
// 10^12, so N rounds cause a false alarm with a probability of at most N / 10^12, however
// often the products are restarted, discarded or read again by another leader.
package alarms
