package wallet

import "slices"

func (o *OperatorSettings) encode(w *writer) {
	w.uint(o.Revision)
	w.int(o.ChangedAtMS)
	encodeEach(w, o.FrameOrigins, (*writer).string)
	w.string(o.TimeZone)
	w.int(o.AbandonedAfterMS)
	w.int(o.RealityCheckIntervalMS)
	o.Rules.encode(w)
	w.bool(o.Catalogue != nil)
	if c := o.Catalogue; c != nil {
		encodeEach(w, c.Bets, encodeBets)
		encodeEach(w, c.Games, encodeOfferedGame)
	}
	o.encodeLimitRules(w)
	if len(o.Currencies) != 0 {
		w.byte(tagCurrencies)
		encodeEach(w, o.Currencies, encodeOperatorCurrency)
	}
	if o.SeamlessCluster != "" {
		w.byte(tagSeamlessCluster)
		w.string(o.SeamlessCluster)
	}
	o.encodeArea(w)
	if o.Catalogue.hasPins() {
		w.byte(tagPins)
		for _, g := range o.Catalogue.Games {
			w.string(g.Version)
		}
	}
	if o.SeamlessEpoch != 0 {
		w.byte(tagSeamlessEpoch)
		w.uint(uint64(o.SeamlessEpoch))
	}
	if o.Rules.GameSwitchMS != 0 {
		w.byte(tagGameSwitch)
		w.int(o.Rules.GameSwitchMS)
	}
	o.Catalogue.encodePauses(w)
	if o.hasJackpots() {
		w.byte(tagPools)
		w.string(o.JackpotCluster)
		encodeEach(w, o.Jackpots, encodePool)
		o.encodePoolOptions(w)
	}
}

func (o *OperatorSettings) decode(r *reader) {
	o.Revision, o.ChangedAtMS, o.FrameOrigins = r.uint(), r.int(), decodeEach(r, (*reader).string)
	o.TimeZone, o.AbandonedAfterMS, o.RealityCheckIntervalMS = r.string(), r.int(), r.int()
	o.Rules.decode(r)
	if r.bool() {
		o.Catalogue = &OperatorCatalogue{Bets: decodeEach(r, decodeBets), Games: decodeEach(r, decodeOfferedGame)}
	}
	o.decodeLimitRules(r)
	if r.tagged(tagCurrencies) {
		o.Currencies = decodeEach(r, decodeOperatorCurrency)
		r.set(len(o.Currencies) != 0)
	}
	if r.tagged(tagSeamlessCluster) {
		o.SeamlessCluster = r.string()
		r.set(o.SeamlessCluster != "")
	}
	o.decodeArea(r)
	if o.Catalogue != nil && r.tagged(tagPins) {
		for i := range o.Catalogue.Games {
			o.Catalogue.Games[i].Version = r.string()
		}
		r.set(o.Catalogue.hasPins())
	}
	if r.tagged(tagSeamlessEpoch) {
		o.SeamlessEpoch = r.uint32()
		r.set(o.SeamlessEpoch != 0)
	}
	if r.tagged(tagGameSwitch) {
		o.Rules.GameSwitchMS = r.int()
		r.set(o.Rules.GameSwitchMS != 0)
	}
	o.Catalogue.decodePauses(r)
	if r.tagged(tagPools) {
		o.JackpotCluster, o.Jackpots = r.string(), decodeEach(r, decodePool)
		r.set(o.hasJackpots())
		o.decodePoolOptions(r)
	}
}

func (o *JurisdictionRules) encode(w *writer) {
	w.string(o.Name)
	w.int(o.MinCycleMS)
	encodeEach(w, o.CostLimits, func(w *writer, l CostLimit) { w.string(l.Currency); w.int(l.MaxRoundCostMinor) })
	w.int(o.RealityCheckIntervalMS)
	for _, flag := range o.flags() {
		w.bool(*flag)
	}
}

func (o *JurisdictionRules) decode(r *reader) {
	o.Name, o.MinCycleMS = r.string(), r.int()
	o.CostLimits = decodeEach(r, func(r *reader) CostLimit { return CostLimit{Currency: r.string(), MaxRoundCostMinor: r.int()} })
	o.RealityCheckIntervalMS = r.int()
	for _, flag := range o.flags() {
		*flag = r.bool()
	}
}

func (o *OperatorSettings) hasLimitRules() bool {
	return len(o.ZoneOffsets) != 0 || o.Rules.ConfirmIncreases ||
		slices.ContainsFunc(o.Rules.CostLimits, func(l CostLimit) bool { return l.HigherRoundCostMinor != 0 })
}

func (o *OperatorSettings) encodeLimitRules(w *writer) {
	if !o.hasLimitRules() {
		return
	}
	w.byte(tagLimitRules)
	encodeEach(w, o.ZoneOffsets, func(w *writer, z ZoneOffset) { w.int(z.FromMinutes); w.int(z.OffsetMinutes) })
	w.bool(o.Rules.ConfirmIncreases)
	for _, l := range o.Rules.CostLimits {
		w.int(l.HigherRoundCostMinor)
	}
}

func (o *OperatorSettings) decodeLimitRules(r *reader) {
	if !r.tagged(tagLimitRules) {
		return
	}
	o.ZoneOffsets = decodeEach(r, func(r *reader) ZoneOffset { return ZoneOffset{r.int(), r.int()} })
	o.Rules.ConfirmIncreases = r.bool()
	for i := range o.Rules.CostLimits {
		o.Rules.CostLimits[i].HigherRoundCostMinor = r.int()
	}
	r.set(o.hasLimitRules())
}

func (o *JurisdictionRules) flags() []*bool {
	p := &o.Presentation
	return []*bool{&o.NoFeatureBuy, &p.NoAutoplay, &p.NoTurbo, &p.NoLossCelebration, &p.ShowNetPosition, &p.ShowElapsedTime}
}

func encodeOfferedGame(w *writer, g OfferedGame) {
	w.string(g.Game)
	encodeEach(w, g.Modes, (*writer).string)
	encodeEach(w, g.Bets, encodeBets)
}

func decodeOfferedGame(r *reader) OfferedGame {
	return OfferedGame{Game: r.string(), Modes: decodeEach(r, (*reader).string), Bets: decodeEach(r, decodeBets)}
}

func encodeBets(w *writer, b Bets) {
	w.string(b.Currency)
	encodeEach(w, b.LevelsMinor, (*writer).int)
	w.int(b.DefaultMinor)
	w.int(b.MaxRoundCostMinor)
}

func decodeBets(r *reader) Bets {
	return Bets{Currency: r.string(), LevelsMinor: decodeEach(r, (*reader).int), DefaultMinor: r.int(), MaxRoundCostMinor: r.int()}
}

func encodeEach[T any](w *writer, list []T, encode func(*writer, T)) {
	w.uint(uint64(len(list)))
	for _, item := range list {
		encode(w, item)
	}
}

func decodeEach[T any](r *reader, decode func(*reader) T) (list []T) {
	for range r.items() {
		list = append(list, decode(r))
	}
	return list
}
