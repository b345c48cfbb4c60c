// Package breakdown holds the parts of an RTP that package proof measures, and arranges them for people to read.
package breakdown

// Parts says where a mode's RTP comes from, with the declared strategy. It relies on what the game's
// presentations list. Features add up to RTP, and so do Symbols together with Unattributed.
type Parts struct {
	Rounds   uint64    `json:"rounds"` // the simulated rounds that it covers; 0 if it is exact
	RTP      float64   `json:"rtp"`
	Features []Feature `json:"features"` // the largest first
	Symbols  []Symbol  `json:"symbols"`  // the largest symbol first, and then by count
	// Unattributed is what was paid minus what was listed with a symbol. It is negative if a maximum win or a
	// gamble took more than that.
	Unattributed float64 `json:"unattributed"`
	// SymbolFeatures is each symbol by kind of win and by feature. It is absent if the rows are too many, or if a
	// report or checkpoint is too old to have them.
	SymbolFeatures []SymbolFeature `json:"symbol_features,omitempty"`
}

// KindCollect is the kind of a win that pays the values of money symbols.
const KindCollect = "collect"

// Feature is what the steps of one feature pay.
type Feature struct {
	Feature string  `json:"feature"`
	RTP     float64 `json:"rtp"`
	Hits    float64 `json:"hits"` // paying steps per round
}

// Symbol is what a number of one symbol pays, including multipliers.
type Symbol struct {
	Symbol string  `json:"symbol"`
	Count  uint64  `json:"count"` // 0 if the presentation gives none
	RTP    float64 `json:"rtp"`
	Hits   float64 `json:"hits"` // listed wins per round
	// CollectRTP is the part of RTP that collections of money values pay.
	CollectRTP  float64 `json:"collect_rtp,omitzero"`
	CollectHits float64 `json:"collect_hits,omitzero"` // the collections among the listed wins, per round
}

// SymbolFeature is what a symbol's wins of one kind pay in one feature.
type SymbolFeature struct {
	Symbol  string  `json:"symbol"`
	Kind    string  `json:"kind,omitempty"` // "collect" for collections, and absent for all other wins
	Feature string  `json:"feature"`
	RTP     float64 `json:"rtp"`
	Hits    float64 `json:"hits"` // listed wins per round
}
