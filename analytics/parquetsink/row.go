package parquetsink

import edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"

// row is a FeedEvent without its output. Integers are signed, because Spark and Athena have
// no unsigned types. An empty string is stored as NULL.
type row struct {
	Version               int32             `parquet:"version"`
	ID                    string            `parquet:"id"`
	Shard                 int32             `parquet:"shard"`
	Epoch                 int32             `parquet:"epoch"`
	Seq                   int64             `parquet:"seq,delta"`
	TimeMS                int64             `parquet:"time,timestamp(millisecond)"`
	Kind                  string            `parquet:"kind,optional,dict"`
	Actor                 string            `parquet:"actor,optional,dict"`
	Operator              string            `parquet:"operator,optional,dict"`
	Wallet                string            `parquet:"wallet,optional"`
	WalletSeq             int64             `parquet:"wallet_seq"`
	Currency              string            `parquet:"currency,optional,dict"`
	Exponent              int32             `parquet:"exponent"`
	Jurisdiction          string            `parquet:"jurisdiction,optional,dict"`
	ChangeMinor           int64             `parquet:"change_minor"`
	BalanceMinor          int64             `parquet:"balance_minor"`
	HeldMinor             int64             `parquet:"held_minor"`
	DebtMinor             int64             `parquet:"debt_minor"`
	AmountMinor           int64             `parquet:"amount_minor"`
	TransactionID         string            `parquet:"transaction_id,optional"`
	OriginalTransactionID string            `parquet:"original_transaction_id,optional"`
	CostMinor             int64             `parquet:"cost_minor"`
	WinMinor              int64             `parquet:"win_minor"`
	RoundWinMinor         int64             `parquet:"round_win_minor"`
	Game                  string            `parquet:"game,optional,dict"`
	ModuleDigest          string            `parquet:"module_digest,optional,dict"`
	Session               string            `parquet:"session,optional"`
	Round                 string            `parquet:"round,optional"`
	Step                  int64             `parquet:"step"`
	OpensRound            bool              `parquet:"opens_round"`
	ClosesRound           bool              `parquet:"closes_round"`
	Mode                  string            `parquet:"mode,optional,dict"`
	BetMinor              int64             `parquet:"bet_minor"`
	Resolution            string            `parquet:"resolution,optional,dict"`
	Grant                 string            `parquet:"grant_id,optional"`
	PromotionMinor        int64             `parquet:"promotion_minor"`
	Details               map[string]string `parquet:"details"`
	CappedMinor           int64             `parquet:"capped_minor"`
	CarryChangeFraction   int64             `parquet:"carry_change_fraction"`
	UnitStake             int64             `parquet:"unit_stake"`
	CasinoRound           string            `parquet:"casino_round,optional"`

	JackpotPool               string `parquet:"jackpot_pool,optional,dict"`
	JackpotContributionMinor  int64  `parquet:"jackpot_contribution_minor"`
	JackpotContributionMicros int64  `parquet:"jackpot_contribution_micros"`
	JackpotPrizeMinor         int64  `parquet:"jackpot_prize_minor"`
	JackpotTier               string `parquet:"jackpot_tier,optional,dict"`
	JackpotSeedMinor          int64  `parquet:"jackpot_seed_minor"`
	JackpotWinMinor           int64  `parquet:"jackpot_win_minor"`
}

func rowOf(e *edgereelv1.FeedEvent) row {
	r := row{
		Version: int32(e.GetVersion()), ID: e.GetId(), Shard: int32(e.GetShard()),
		Epoch: int32(e.GetEpoch()), Seq: int64(e.GetSeq()), TimeMS: e.GetTimeMs(),
		Kind: e.GetKind(), Actor: e.GetActor(), Operator: e.GetOperator(),
		Wallet: e.GetWallet(), WalletSeq: int64(e.GetWalletSeq()), Currency: e.GetCurrency(),
		Exponent: int32(e.GetExponent()), Jurisdiction: e.GetJurisdiction(), ChangeMinor: e.GetChangeMinor(),
		BalanceMinor: e.GetBalanceMinor(), HeldMinor: e.GetHeldMinor(), DebtMinor: e.GetDebtMinor(),
		AmountMinor: e.GetAmountMinor(), TransactionID: e.GetTransactionId(), OriginalTransactionID: e.GetOriginalTransactionId(),
		CostMinor: e.GetCostMinor(), WinMinor: e.GetWinMinor(), RoundWinMinor: e.GetRoundWinMinor(),
		Game: e.GetGame(), ModuleDigest: e.GetModuleDigest(), Session: e.GetSession(),
		Round: e.GetRound(), Step: int64(e.GetStep()), OpensRound: e.GetOpensRound(),
		ClosesRound: e.GetClosesRound(), Mode: e.GetMode(), BetMinor: e.GetBetMinor(),
		Resolution: e.GetResolution(), Grant: e.GetGrant(), PromotionMinor: e.GetPromotionMinor(),
		Details: e.GetDetails(), CappedMinor: e.GetCappedMinor(), CarryChangeFraction: e.GetCarryChangeFraction(), UnitStake: e.GetUnitStake(),
		CasinoRound: e.GetCasinoRound(),
		JackpotPool: e.GetJackpot().GetPool(), JackpotTier: e.GetJackpot().GetTier(), JackpotPrizeMinor: e.GetJackpot().GetPrizeMinor(),
		JackpotSeedMinor: e.GetJackpotSeedMinor(), JackpotWinMinor: e.GetJackpotWinMinor(),
	}
	for _, c := range e.GetJackpotContributions() {
		r.JackpotPool = c.GetPool()
		r.JackpotContributionMinor += c.GetAmount().GetMinor()
		r.JackpotContributionMicros += c.GetAmount().GetMicros()
	}
	return r
}
