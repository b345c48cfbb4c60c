package wallet

// Genesis initialises a shard. It is the first operation in the shard's log.
type Genesis struct {
	Meta
	Cluster string
	Shard   uint32
	Epoch   uint32
}

// Kind implements Op.
func (*Genesis) Kind() Kind { return KindGenesis }

func (o *Genesis) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Cluster)
	w.uint(uint64(o.Shard))
	w.uint(uint64(o.Epoch))
}

func (o *Genesis) decode(r *reader) {
	o.Meta.decode(r)
	o.Cluster, o.Shard, o.Epoch = r.string(), r.uint32(), r.uint32()
}

func (o *Genesis) apply(s *Shard) (*Result, error) {
	if s.epoch != 0 {
		return nil, refuse(CodeAlreadyInitialised, "the shard belongs to cluster %s", s.cluster)
	}
	if !validName(o.Cluster) || o.Epoch == 0 {
		return nil, refuse(CodeInvalid, "a genesis needs a cluster id of 1 to %d bytes and an epoch of at least 1", maxNameBytes)
	}
	s.cluster, s.number, s.epoch = o.Cluster, o.Shard, o.Epoch
	s.chain = Origin(o.Cluster, o.Shard, o.Epoch)
	return &Result{}, nil
}
