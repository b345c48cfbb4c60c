package wallet

// An Inspector answers several questions about one wallet, which it unpacks once into memory
// that it reuses. The zero value is ready for Load. It is not safe for concurrent use.
type Inspector struct {
	shard   *Shard
	account *account
	scratch account
}

// Load selects a wallet and reports whether it exists. If so, the other methods may be called
// until the shard changes. Their results stay valid after that.
func (in *Inspector) Load(s *Shard, id ID) bool {
	in.shard, in.account = s, nil
	if s.version < versionPacked {
		in.account = s.accounts[id]
	} else if b := s.wallets.get(id); b != nil {
		in.account = s.unpackInto(&in.scratch, id, b)
	}
	return in.account != nil
}

// Operator returns the wallet's operator.
func (in *Inspector) Operator() string { return in.account.operator }

// Tokens returns how often the player's tokens have been revoked.
func (in *Inspector) Tokens() uint64 { return in.shard.tokenGeneration(in.account) }

// Game returns the game of an open session, or "" if the session is not open.
func (in *Inspector) Game(session uint64) string {
	for _, ses := range in.account.sessions {
		if ses.number == session {
			return ses.game
		}
	}
	return ""
}

// PreparePlay is like Shard.PreparePlay for a step of the loaded wallet.
func (in *Inspector) PreparePlay(req PlayRequest) (Evaluation, *Result, error) {
	if req.Wallet != in.account.id {
		return Evaluation{}, nil, refuse(CodeInvalid, "the step belongs to another wallet")
	}
	return in.shard.preparePlay(in.account, req)
}
