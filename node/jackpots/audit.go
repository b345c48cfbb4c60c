package jackpots

import edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"

// Accounts returns the pots in this node's replica of the registry, and whether they are still
// those from before a restore. A node without a replica returns none, because it may lack their sums.
func (s *Service) Accounts() (accounts []*edgereelv1.JackpotAccount, restoring bool) {
	state := s.cfg.Registry.State()
	book := state.Jackpots()
	if !s.cfg.Registry.HasReplica() || len(book.Pots) == 0 {
		return nil, false
	}
	return book.Accounts("", state.Operator), book.Cluster != s.cfg.Cluster
}
