package wallet

import (
	"fmt"
	"math"
)

// Version is the newest ledger version that this build supports. Each entry carries
// the version it was written for, and a shard behaves according to the version last
// activated.
//
//   - Version 2 adds Release, canary builds, and tallies of each build's rounds.
//   - Version 3 adds NewEpoch and packs the state. For a committed idempotency key it
//     stores the result's journal sequence instead of the result.
//   - Version 4 omits empty fields from results, and writes transaction keys to
//     snapshots in chronological order.
//   - Version 5 adds CommitSeed, Block, and optional wallet fields such as debt.
//   - Version 6 adds RequireTokens, and approvers who are authenticated by a token.
//   - Version 7 adds Correction, Quarantine, and what a restore records: UndonePayment
//     and DeclareEpoch. It also adds SignOut, SyncLimits and currencies, gives each
//     operator a share of the state budget, and has seamless wallets. CloseWallet and
//     EraseReasons let it erase a player, and OffloadKeys moves expired keys to files.
//   - Version 8 lets a catalogue pin a release, and a jurisdiction forbid simultaneous games.
//     Its new seeds use draw algorithm 2. It adds jackpots and PayJackpot.
//   - Version 9 adds cap rule 2 with ReadPots, and the display names of tiers.
//   - Version 10 adds cap rule 3. A step of the clocks no longer stalls shard time or shortens a wait.
//   - Version 11 lets no timestamp from another shard or a restored cluster end a limit early.
//     OffloadKeys moves keys of any age to files, with their records.
//   - Version 12 lets an unblock without an ID lift only a single block, and never a money freeze.
//     It reserves undone debits, and recognises the calls that an operator repeats after a restore.
//   - Version 13 keeps the actor and reason of a halt.
//     It lets a catalogue pause a game, and marks the Block that changes a player's blocks.
const Version uint8 = 13

// MinVersion is the oldest ledger version at which a shard serves calls. Entries and snapshots of
// earlier versions are only replayed.
const MinVersion uint8 = 11

// versionReleases is the first ledger version with the Release operation and with
// statistics on each build's rounds.
const versionReleases = 2

// versionPacked is the first ledger version that keeps its state in memory as compact
// byte strings. It also stops storing results in the state, so the response to a retry
// is read from the journal.
const versionPacked = 3

// versionBrief is the first version that omits empty fields from results.
const versionBrief = 4

// versionFair is the first version in which the server seed is committed before the
// client seed is known, and in which staff can end an abandoned round. It also adds
// player blocks, debts, and stake limits by currency.
const versionFair = 5

// versionActors is the first version that distinguishes an authenticated approver from
// a name in a request.
const versionActors = 6

// versionReconcile is the first version in which what a restore undid can be put right.
const versionReconcile = 7

// versionPlayerLimits is the first version that counts every wallet's losses, and in which
// limits follow a player into their other wallets.
const versionPlayerLimits = 7

// versionSeedSeq is the first version in which a session's opening points to its CommitSeed.
const versionSeedSeq = 7

// versionPins is the first version in which a catalogue can pin a game to a release.
const versionPins = 8

// versionGameSwitch is the first version in which a jurisdiction can forbid simultaneous games.
const versionGameSwitch = 8

// Kind identifies the type of an operation. The values are stored in the log, and are
// never changed or reused.
type Kind uint8

// Kinds of operations.
const (
	KindGenesis       Kind = 1
	KindClock         Kind = 2
	KindActivate      Kind = 3
	KindOperator      Kind = 4
	KindCatalogue     Kind = 5
	KindClaim         Kind = 6
	KindErase         Kind = 7
	KindOpenWallet    Kind = 8
	KindDeposit       Kind = 9
	KindWithdraw      Kind = 10
	KindReverse       Kind = 11
	KindOpenSession   Kind = 12
	KindPlay          Kind = 13
	KindIncident      Kind = 14
	KindCloseSession  Kind = 15
	KindResolve       Kind = 16
	KindRead          Kind = 17
	KindRelease       Kind = 18
	KindNewEpoch      Kind = 19
	KindCommitSeed    Kind = 20
	KindBlock         Kind = 21
	KindRequireTokens Kind = 22

	KindChargeback       Kind = 23
	KindGrantFreeRounds  Kind = 24
	KindCancelFreeRounds Kind = 25

	KindRedeem    Kind = 26
	KindSetLimits Kind = 27

	KindCorrection Kind = 28
	KindSignOut    Kind = 29

	// A stored idempotency key has five bits for its kind, so 30 and 31 are kept for keyed operations.

	KindUndonePayment Kind = 32
	KindDeclareEpoch  Kind = 33
	KindQuarantine    Kind = 34
	KindSyncLimits    Kind = 35

	KindCasinoToken Kind = 36
	KindIntent      Kind = 37
	KindDelivery    Kind = 38
	KindSettleItem  Kind = 39

	KindCloseWallet  Kind = 40
	KindEraseReasons Kind = 41

	KindChecked     Kind = 42
	KindOffloadKeys Kind = 44

	KindCasinoBalance Kind = 45
	KindPayJackpot    Kind = 46
	KindReadPots      Kind = 47
)

// kinds is the table of ledger operations. Everything else about an operation is in the file
// of its type. An unknown kind has the zero row.
var kinds = [math.MaxUint8 + 1]kindInfo{
	KindGenesis:       {"genesis", typeOf[Genesis](), 1, unkeyed},
	KindClock:         {"clock", typeOf[Clock](), 1, unkeyed},
	KindActivate:      {"activate", typeOf[Activate](), 1, unkeyed},
	KindOperator:      {"operator", typeOf[Operator](), 1, unkeyed},
	KindCatalogue:     {"catalogue", typeOf[Catalogue](), 1, unkeyed},
	KindClaim:         {"claim", typeOf[Claim](), 1, keyed},
	KindErase:         {"erase", typeOf[Erase](), 1, unkeyed},
	KindOpenWallet:    {"open_wallet", typeOf[OpenWallet](), 1, unkeyed},
	KindDeposit:       {"deposit", typeOf[Deposit](), 1, keyed},
	KindWithdraw:      {"withdraw", typeOf[Withdraw](), 1, keyed},
	KindReverse:       {"reverse", typeOf[Reverse](), 1, keyed},
	KindOpenSession:   {"open_session", typeOf[OpenSession](), 1, keyed},
	KindPlay:          {"play", typeOf[Play](), 1, keyed},
	KindIncident:      {"incident", typeOf[Incident](), 1, keyed},
	KindCloseSession:  {"close_session", typeOf[CloseSession](), 1, keyed},
	KindResolve:       {"resolve", typeOf[Resolve](), 1, keyed},
	KindRead:          {"read", typeOf[Read](), 1, unkeyed},
	KindRelease:       {"release", typeOf[Release](), versionReleases, unkeyed},
	KindNewEpoch:      {"new_epoch", typeOf[NewEpoch](), versionPacked, unkeyed},
	KindCommitSeed:    {"commit_seed", typeOf[CommitSeed](), versionFair, unkeyed},
	KindBlock:         {"block", typeOf[Block](), versionFair, keyed},
	KindRequireTokens: {"require_tokens", typeOf[RequireTokens](), versionActors, unkeyed},

	KindChargeback:       {"chargeback", typeOf[Chargeback](), versionPromotions, keyed},
	KindGrantFreeRounds:  {"grant_free_rounds", typeOf[GrantFreeRounds](), versionPromotions, keyed},
	KindCancelFreeRounds: {"cancel_free_rounds", typeOf[CancelFreeRounds](), versionPromotions, keyed},

	KindRedeem:    {"redeem", typeOf[Redeem](), versionActors, keyed},
	KindSetLimits: {"set_limits", typeOf[SetLimits](), versionProtection, keyed},

	KindCorrection:    {"correction", typeOf[Correction](), versionReconcile, keyed},
	KindUndonePayment: {"undone_payment", typeOf[UndonePayment](), versionReconcile, unkeyed},
	KindDeclareEpoch:  {"declare_epoch", typeOf[DeclareEpoch](), versionReconcile, unkeyed},
	KindQuarantine:    {"quarantine", typeOf[Quarantine](), versionReconcile, unkeyed},

	KindSignOut:    {"sign_out", typeOf[SignOut](), versionPlayerLimits, keyed},
	KindSyncLimits: {"sync_limits", typeOf[SyncLimits](), versionPlayerLimits, unkeyed},

	KindCasinoToken: {"casino_token", typeOf[CasinoToken](), versionSeamless, unkeyed},
	KindIntent:      {"intent", typeOf[Intent](), versionSeamless, unkeyed},
	KindDelivery:    {"delivery", typeOf[Delivery](), versionSeamless, unkeyed},
	KindSettleItem:  {"settle_item", typeOf[SettleItem](), versionSeamless, unkeyed},

	KindCloseWallet:  {"close_wallet", typeOf[CloseWallet](), versionErasure, unkeyed},
	KindEraseReasons: {"erase_reasons", typeOf[EraseReasons](), versionErasure, unkeyed},

	KindChecked:     {"checked", typeOf[CheckedOp](), versionKeyFiles, unkeyed},
	KindOffloadKeys: {"offload_keys", typeOf[OffloadKeys](), versionKeyFiles, unkeyed},

	KindCasinoBalance: {"casino_balance", typeOf[CasinoBalance](), versionCasinoBalance, unkeyed},
	KindPayJackpot:    {"pay_jackpot", typeOf[PayJackpot](), versionJackpots, unkeyed},
	KindReadPots:      {"read_pots", typeOf[ReadPots](), versionCapRule, unkeyed},
}

// inStatement reports whether an operation on a wallet is linked into the wallet's statement.
func (k Kind) inStatement() bool {
	switch k {
	case KindCommitSeed, KindRedeem, KindSyncLimits, KindCasinoToken, KindIntent, KindDelivery, KindSettleItem, KindCasinoBalance:
		return false
	default:
		return true
	}
}

type kindInfo struct {
	name   string
	goType opType
	// since is the first ledger version that has the operation.
	since uint8
	// keyed is true if the operation has an idempotency key. Its apply method must look the
	// key up before any other check, and then call checkOrigin itself (PROTOCOL 9).
	keyed bool
}

const keyed, unkeyed = true, false

// opType constructs and recognises the Go type of an operation.
type opType struct {
	new func() Op
	is  func(Op) bool
}

func typeOf[T any, P interface {
	*T
	Op
}]() opType {
	return opType{
		new: func() Op { return P(new(T)) },
		is:  func(op Op) bool { _, ok := op.(P); return ok },
	}
}

func (k Kind) known() bool { return kinds[k].name != "" }

// String returns the name that reports and metrics use for the kind.
func (k Kind) String() string {
	if !k.known() {
		return fmt.Sprintf("kind(%d)", uint8(k))
	}
	return kinds[k].name
}
