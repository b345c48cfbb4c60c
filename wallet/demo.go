package wallet

// NewDemo returns a shard for demo play in one game. It has a single wallet with play money,
// and shares no mutable state with s. It must never be replicated or stored.
func (s *Shard) NewDemo(open *OpenWallet, game string, balanceMinor int64) (*Shard, error) {
	demo := New()
	demo.demo = true
	demo.cluster, demo.number, demo.epoch, demo.version = s.cluster, s.number, s.epoch, s.version
	s.UpdateDemo(demo, open.Operator, game, s.ClockMS())
	entry := Entry{Version: 1, Ops: []Op{open}}
	out, err := demo.Apply(entry.Encode())
	if err != nil {
		return nil, err
	}
	if refusal := out.Results[0].Refusal(); refusal != nil {
		return nil, refusal
	}
	// A Deposit would allocate the index of transaction ids, which is larger than the rest.
	a := demo.account(open.Wallet)
	a.packedOutbox = nil // no casino keeps play money
	err = demo.post(posting{account: a, delta: balanceMinor}, posting{house: demo.booksOf(a).of(houseCash), delta: -balanceMinor})
	demo.work = a
	demo.save()
	demo.work = nil
	return demo, err
}

// UpdateDemo gives a shard from NewDemo the current settings of its operator and game, and
// advances its clock.
func (s *Shard) UpdateDemo(demo *Shard, operator, game string, nowMS int64) {
	demo.nowMS = max(demo.nowMS, nowMS)
	if profile := s.operators[operator]; profile != nil {
		demo.setOperator(new(*profile))
	}
	g := s.games[game]
	if g == nil {
		return
	}
	demo.games[game] = new(*g)
	clear(demo.quarantined)
	for _, build := range g.release.AllBuilds() {
		if !s.usable(build) {
			demo.quarantined[build.Digest] = struct{}{}
		}
	}
}
