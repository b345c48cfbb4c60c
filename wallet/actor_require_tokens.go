package wallet

// RequireTokens makes the shard accept only approvers who are authenticated by a personal
// token. No operation undoes it. A round's first approval from before it no longer counts.
type RequireTokens struct{ Meta }

// Kind implements Op.
func (*RequireTokens) Kind() Kind { return KindRequireTokens }

func (*RequireTokens) apply(s *Shard) (*Result, error) {
	if s.RequiresTokens() {
		return nil, refuse(CodeInvalid, "the shard already requires approvals by token")
	}
	s.byTokenSeq = s.seq + 1
	return &Result{}, nil
}

// RequiresTokens reports whether [RequireTokens] has been applied.
func (s *Shard) RequiresTokens() bool { return s.byTokenSeq != 0 }

// firstApprover returns the approver whose resolution waits for a second one, or "".
func (o *round) firstApprover(byTokenSeq uint64) string {
	if o.approval.seq < byTokenSeq {
		return ""
	}
	return o.approver
}

// encodeVerified writes the optional last field of a payment.
func encodeVerified(w *writer, verified bool) {
	if verified {
		w.bool(true)
	}
}

func decodeVerified(r *reader) bool {
	if !r.more() {
		return false
	}
	r.set(r.bool())
	return true
}

func versionActorsIf(used bool) uint8 {
	if used {
		return versionActors
	}
	return 0
}
