package gamerules

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/big"
	"strings"

	"github.com/edgereel/edgereel/internal/casino/jackpot"
	"github.com/edgereel/edgereel/internal/casino/moneytext"
	"github.com/edgereel/edgereel/wallet"
)

// jackpotTexts holds the rules of a pool in one language, as format strings.
type jackpotTexts struct {
	decimalMark, funding, tier, odds, capped, chance, winners, paused string
}

// jackpotLanguages has the languages of the play page.
var jackpotLanguages = map[string]*jackpotTexts{
	"en": {
		decimalMark: ".",
		funding:     "Every paid round can win a progressive jackpot at random, whatever the game shows. The casino funds it from the stakes, at no extra cost to you. It adds %s to the game's own return to player, and is paid on top of the game's maximum win. Free and demo rounds do not take part.",
		tier:        "The %s pot starts at %s, which the casino provides after each win, and grows by %s of each round's cost.",
		odds:        "A round wins it with a chance of its cost divided by %s. It has no upper limit.",
		capped:      "On average, it is won once for every %s that players stake. The chance rises as it nears its limit of %s, and it can stay there for some rounds. Contributions above the limit go to the next pot.",
		chance:      "Your chance is proportional to the round's cost. Only the first %s of that cost contributes and counts towards the chance and the added return. A round wins at most one pot.",
		winners:     "The amounts shown can be a few seconds old. If players win the same pot at almost the same time, the first win that the server records gets the pot. The next gets the starting amount and what has been added since.",
		paused:      "While the jackpot is paused, rounds neither contribute to it nor win it, and the pots keep their amounts.",
	},
	"id": {
		decimalMark: ",",
		funding:     "Setiap ronde berbayar dapat memenangkan jackpot progresif secara acak, apa pun hasil permainannya. Kasino mendanainya dari taruhan, tanpa biaya tambahan bagi Anda. Jackpot menambah %s pada tingkat pengembalian permainan, dan dibayar di luar kemenangan maksimum permainan. Ronde gratis dan demo tidak ikut serta.",
		tier:        "Pot %s dimulai dari %s, yang disediakan kasino setelah setiap kemenangan, dan bertambah sebesar %s dari biaya setiap ronde.",
		odds:        "Peluang satu ronde memenangkannya adalah biaya ronde dibagi %s. Pot ini tidak memiliki batas atas.",
		capped:      "Rata-rata, pot ini dimenangkan sekali untuk setiap %s yang dipertaruhkan. Peluangnya naik saat mendekati batas %s, dan pot dapat bertahan di batas itu selama sejumlah ronde. Kontribusi di atas batas masuk ke pot berikutnya.",
		chance:      "Peluang Anda sebanding dengan biaya ronde. Hanya %s pertama dari biaya itu yang dihitung untuk kontribusi, peluang, dan tambahan pengembalian. Satu ronde memenangkan paling banyak satu pot.",
		winners:     "Jumlah yang ditampilkan dapat terlambat beberapa detik. Jika beberapa pemain memenangkan pot yang sama hampir bersamaan, kemenangan pertama yang dicatat server mendapat pot itu. Pemenang berikutnya mendapat jumlah awal dan tambahan sejak saat itu.",
		paused:      "Selama jackpot dijeda, ronde tidak berkontribusi dan tidak dapat memenangkannya, dan jumlah pot tetap tersimpan.",
	},
}

// WithJackpot adds a section about a pool to the result of [Rules.In]. If that is empty because
// the release has no rules, the section is in the requested language. The fallback is English.
func WithJackpot(rulesJSON, language string, pool *wallet.JackpotPool, currency wallet.Currency) (string, error) {
	rules := localized{Language: language}
	if err := json.Unmarshal([]byte(cmp.Or(rulesJSON, "{}")), &rules); err != nil {
		return "", err
	}
	if language, _, _ = strings.Cut(strings.ToLower(rules.Language), "-"); jackpotLanguages[language] == nil {
		language = "en"
	}
	if rulesJSON == "" {
		rules.Language = language
	}
	rules.Sections = append(rules.Sections, jackpotLanguages[language].section(pool, currency))
	text, err := json.Marshal(rules)
	return string(text), err
}

func (t *jackpotTexts) section(pool *wallet.JackpotPool, currency wallet.Currency) Section {
	local := strings.NewReplacer(".", t.decimalMark).Replace
	money := func(minor int64) string { return local(moneytext.Of(minor, currency)) }
	paragraphs := []string{fmt.Sprintf(t.funding, local(Percent(jackpot.Share(pool))))}
	for _, tier := range pool.Tiers {
		odds := fmt.Sprintf(t.odds, money(tier.OddsMinor))
		if tier.CapMinor > 0 {
			odds = fmt.Sprintf(t.capped, money(tier.MeanOddsMinor()), money(tier.CapMinor))
		}
		paragraphs = append(paragraphs, fmt.Sprintf(t.tier, tier.Name, money(tier.SeedMinor), local(Percent(big.NewRat(tier.RatePPM, 1e6))))+" "+odds)
	}
	return Section{Title: cmp.Or(pool.Name, "Jackpot"), Paragraphs: append(paragraphs, fmt.Sprintf(t.chance, money(pool.MaxCostMinor())), t.winners, t.paused)}
}

// Percent formats a fraction as a percentage with up to four decimals.
func Percent(fraction *big.Rat) string {
	text := new(big.Rat).Mul(fraction, big.NewRat(100, 1)).FloatString(4)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".") + "%"
}
