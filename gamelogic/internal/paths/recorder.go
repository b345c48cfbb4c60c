package paths

import "context"

type sampleKey struct{}

// With returns a context whose simulators add their steps to s when they are closed.
func With(ctx context.Context, s *Sample) context.Context {
	return context.WithValue(ctx, sampleKey{}, s)
}

// Recorder samples the steps of one simulator. It is not safe for concurrent use.
type Recorder struct {
	// Step is where the caller describes the step for Record.
	Step Step

	own, into *Sample
	// limits caches Sample.limit, so that the usual step is dismissed without a look-up in a map.
	limits [1 << cacheBits]struct {
		group group
		limit uint64
	}
	// recent holds hashes of steps that were added. A small game repeats the same few steps.
	recent [1 << cacheBits]uint64
}

const cacheBits = 12

// NewRecorder returns a Recorder for the context's Sample, or nil if it has none.
func NewRecorder(ctx context.Context) *Recorder {
	into, ok := ctx.Value(sampleKey{}).(*Sample)
	if !ok {
		return nil
	}
	// Other recorders may be merging into the sample, so only its parent can be read.
	if into.parent == nil {
		return &Recorder{own: NewSample(into.Seed), into: into}
	}
	return &Recorder{own: into.parent.Branch(), into: into}
}

// Record offers r.Step to the sample, and keeps none of its slices.
func (r *Recorder) Record(result Result) {
	shape := r.Step.shape()
	hash := r.Step.hash(r.own.Seed, shape)
	recent := &r.recent[hash%uint64(len(r.recent))]
	var encoded []byte
	for _, g := range [...]group{r.Step.path(shape), r.Step.kind(shape, result)} {
		cached := &r.limits[g>>(64-cacheBits)]
		if cached.group != g {
			cached.group, cached.limit = g, r.own.limit(g)
		}
		if hash >= cached.limit {
			continue
		}
		if *recent == hash {
			return
		}
		if encoded == nil {
			encoded = r.Step.encode(hash)
		}
		r.own.add(g, encoded)
		cached.limit = r.own.limit(g)
	}
	if encoded != nil {
		*recent = hash
	}
}

// Close adds the recorded steps to the context's Sample.
func (r *Recorder) Close() { r.into.Merge(r.own) }
