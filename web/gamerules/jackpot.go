package gamerules

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
	"github.com/edgereel/edgereel/web/languages"
)

// termsSection is the section about a pool. Its language may differ from that of the game's rules.
type termsSection struct {
	Section
	Language string `json:"language"`
	// Parts repeats each paragraph as strings, amounts and ratios, so that a page can format the
	// numbers exactly as it formats the pots.
	Parts [][]any `json:"parts"`
}

// amount is a sum of money in a paragraph.
type amount struct {
	Minor    int64  `json:"minor,string"`
	Currency string `json:"currency"`
	Exponent int    `json:"exponent"`
}

// ratio is a percentage in a paragraph, as a fraction of 1.
type ratio struct {
	Ratio float64 `json:"ratio"`
}

func ratioOf(fraction *big.Rat) ratio {
	value, _ := fraction.Float64()
	return ratio{value}
}

// WithJackpot adds a section about a pool to the result of [Rules.In], which is empty if the release
// has no rules. The section is in the player's language, or else in that of the rules, or else in
// English. Its numbers follow the player's language.
func WithJackpot(rulesJSON, language string, supplied languages.Supplied, pool *wallet.JackpotPool, currency wallet.Currency) (string, error) {
	var rules struct {
		localized
		Sections []any `json:"sections"`
	}
	if err := json.Unmarshal([]byte(cmp.Or(rulesJSON, "{}")), &rules); err != nil {
		return "", err
	}
	chain, err := supplied.For(language, rules.Language)
	if err != nil {
		return "", err
	}
	file := chain.Merged()
	rules.Language = cmp.Or(rules.Language, file.Language)
	rules.Sections = append(rules.Sections, terms(file, localeOf(cmp.Or(language, file.Language)), pool, currency))
	text, err := json.Marshal(rules)
	return string(text), err
}

func terms(file *languages.File, local locale, pool *wallet.JackpotPool, currency wallet.Currency) termsSection {
	type values = map[string]any
	texts := file.Jackpot
	money := func(minor int64) amount { return amount{minor, currency.Code, int(currency.Exponent)} }
	s := termsSection{Section: Section{Title: cmp.Or(pool.Name, texts["title"].String())}, Language: file.Language}
	add := func(parts ...[]any) {
		var paragraph strings.Builder
		for _, part := range slices.Concat(parts...) {
			switch value := part.(type) {
			case amount:
				part = local.money(value)
			case ratio:
				part = local.percent(value)
			}
			fmt.Fprint(&paragraph, part)
		}
		s.Paragraphs, s.Parts = append(s.Paragraphs, paragraph.String()), append(s.Parts, slices.Concat(parts...))
	}
	add(texts["funding"].Fill(values{"share": ratioOf(jackpot.Share(pool))}))
	for _, tier := range pool.Tiers {
		odds := texts["odds"].Fill(values{"odds": money(tier.OddsMinor)})
		if tier.CapMinor > 0 {
			odds = texts["capped"].Fill(values{"odds": money(tier.MeanOddsMinor()), "cap": money(tier.CapMinor)})
		}
		rate := ratioOf(big.NewRat(tier.RatePPM, 1e6))
		add(texts["tier"].Fill(values{"tier": pool.DisplayName(tier.Name), "seed": money(tier.SeedMinor), "rate": rate}), []any{" "}, odds)
	}
	add(texts["chance"].Fill(values{"cost": money(pool.MaxCostMinor())}))
	// These are texts of their own, so that a brand's earlier translation cannot hide them.
	if pool.ShardDecides() {
		add(texts["full_cost"].Fill(nil))
	}
	if pool.HasCap() && pool.CapRule != wallet.CapRuleEqualShares {
		add(texts["full_slow"].Fill(nil))
	}
	if winners := texts["winners"].Fill(nil); pool.HasCap() {
		add(winners, []any{" "}, texts["winners_capped"].Fill(nil))
	} else {
		add(winners)
	}
	add(texts["paused"].Fill(nil))
	return s
}
