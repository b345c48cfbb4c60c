package wallet

// Operator sets the profile of an operator (a casino brand).
type Operator struct {
	Meta
	Operator     string
	Jurisdiction string
	// MinCycleMS is the shortest time between two rounds of a wallet.
	MinCycleMS int64
	// SecondApprover requires dual approval for withdrawals and reversals.
	SecondApprover bool
	// Settings is nil unless the registry manages the operator. It needs ledger version 6.
	Settings *OperatorSettings
}

// Kind implements Op.
func (*Operator) Kind() Kind { return KindOperator }

func (o *Operator) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Operator)
	w.string(o.Jurisdiction)
	w.int(o.MinCycleMS)
	w.bool(o.SecondApprover)
	if o.Settings != nil {
		o.Settings.encode(w)
	}
}

func (o *Operator) decode(r *reader) {
	o.Meta.decode(r)
	o.Operator, o.Jurisdiction, o.MinCycleMS, o.SecondApprover = r.string(), r.string(), r.int(), r.bool()
	if o.Settings = nil; r.more() {
		o.Settings = &OperatorSettings{}
		o.Settings.decode(r)
	}
}

func (o *Operator) fieldsVersion() uint8 { return versionActorsIf(o.Settings != nil) }

func (o *Operator) apply(s *Shard) (*Result, error) {
	if !validName(o.Operator) || len(o.Jurisdiction) > maxNameBytes || o.MinCycleMS < 0 || o.MinCycleMS > maxCycleMS {
		return nil, refuse(CodeInvalid, "an operator needs a name of 1 to %d bytes and a cycle time of 0 to %d ms", maxNameBytes, maxCycleMS)
	}
	profile := *o
	s.operators[o.Operator] = &profile
	return &Result{Jurisdiction: o.Jurisdiction}, nil
}
