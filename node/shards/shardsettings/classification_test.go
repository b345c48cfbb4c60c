package shardsettings_test

import (
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/samplesettings"
	"github.com/edgereel/edgereel/wallet"
)

const howToClassify = "if every shard stores it for itself, handle it in Of, Merge and Missing, and add it to package samplesettings; otherwise list it in this test"

// lastOps returns the operations that store the samples.
func lastOps(t *testing.T) (ops []wallet.Op) {
	for _, sample := range samplesettings.All() {
		last := len(sample.Steps) - 1
		before := samplesettings.Shard(t, samplesettings.Sample{Steps: sample.Steps[:last]})
		op, without := sample.Steps[last](before), sample.Read(before)
		if samplesettings.Apply(t, before, op); reflect.DeepEqual(sample.Read(before), without) {
			t.Errorf("the sample %q reads the same without its last operation", sample.Name)
		}
		ops = append(ops, op)
	}
	return ops
}

func TestEveryKindIsClassified(t *testing.T) {
	notSettings := slices.Concat(
		// These concern one shard's own log.
		[]wallet.Kind{wallet.KindGenesis, wallet.KindClock, wallet.KindActivate, wallet.KindNewEpoch, wallet.KindRead, wallet.KindDeclareEpoch, wallet.KindChecked, wallet.KindOffloadKeys, wallet.KindReadPots},
		// Only one shard has a given claim or wallet.
		[]wallet.Kind{
			wallet.KindClaim, wallet.KindErase, wallet.KindOpenWallet, wallet.KindDeposit, wallet.KindWithdraw, wallet.KindReverse, wallet.KindChargeback,
			wallet.KindOpenSession, wallet.KindCommitSeed, wallet.KindPlay, wallet.KindCloseSession, wallet.KindResolve,
			wallet.KindGrantFreeRounds, wallet.KindCancelFreeRounds, wallet.KindRedeem, wallet.KindSetLimits, wallet.KindCorrection, wallet.KindUndonePayment,
			wallet.KindSignOut, wallet.KindSyncLimits, wallet.KindCasinoToken, wallet.KindIntent, wallet.KindDelivery, wallet.KindSettleItem, wallet.KindCasinoBalance,
			wallet.KindCloseWallet, wallet.KindPayJackpot,
		},
		// Its result is stored in the form of a Block's Copy.
		[]wallet.Kind{wallet.KindEraseReasons},
	)
	ops := lastOps(t)
	for i := range math.MaxUint8 + 1 {
		kind := wallet.Kind(i)
		sampled := slices.ContainsFunc(ops, func(op wallet.Op) bool { return op.Kind() == kind })
		if known := !strings.HasPrefix(kind.String(), "kind("); known && sampled == slices.Contains(notSettings, kind) {
			t.Errorf("the operation %s needs exactly one classification: %s", kind, howToClassify)
		}
	}
}

func TestEveryFieldOfASettingHasASample(t *testing.T) {
	exempt := map[string]string{
		"Catalogue.Enabled": "false is the value that halts a game",
		"Block.Wallet":      "TestWalletBlocks covers the blocks of a wallet",
		"Block.Change":      "it is a request, whose result is stored in the form of Copy",
	}
	set := map[string]bool{}
	for _, op := range lastOps(t) {
		if op.Kind() != wallet.KindIncident { // it stores only the digest of the module
			v := reflect.ValueOf(op).Elem()
			noteFields(v, v.Type().Name(), set)
		}
	}
	for field, isSet := range set {
		if !isSet && exempt[field] == "" {
			t.Errorf("no sample sets %s, so no test shows that it survives: set it in package samplesettings", field)
		}
	}
}

// noteFields records, for each field that v contains, whether it has been seen with a value.
func noteFields(v reflect.Value, path string, set map[string]bool) {
	set[path] = set[path] || !v.IsZero()
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			noteFields(v.Elem(), path, set)
		}
	case reflect.Slice:
		for i := range v.Len() {
			noteFields(v.Index(i), path, set)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			noteFields(v.Field(i), path+"."+v.Type().Field(i).Name, set)
		}
	default:
	}
}

// An existing operation can also create a new kind of setting, as an incident does.
func TestEveryFieldOfAShardIsClassified(t *testing.T) {
	shard := reflect.TypeFor[wallet.Shard]()
	games, _ := shard.FieldByName("games")
	packed, _ := shard.FieldByName("packedState")
	for of, known := range map[reflect.Type]struct{ settings, others string }{
		shard: {
			"version byTokenSeq operators games quarantined directory",
			`cluster number epoch epochs keptCluster seq chain nowMS anchorMS anchorBy setBackMS resumedMS guessed steps accounts books cash cashOrder expired checkpoints tallies pots claims readings demo
			openRounds stateBytes stateBytesOf pins pinnedBy packedState applying work pack scratch slot fresh reading proposer sinceMS keysAdded`,
		},
		packed.Type:                          {"persons", "generations names wallets cashKeys keyFiles keyOrigins offloadedKeys keyCheck unlinked undone outstandingIndex claimCopies inRound inOutbox cashSinceMS"},
		games.Type.Elem().Elem():             {"release halted haltedBy", ""},
		reflect.TypeFor[wallet.BlockState](): {"Blocked Records Requests Tokens Number", "Seq"},
	} {
		for field := range of.Fields() {
			if !slices.Contains(strings.Fields(known.settings+" "+known.others), field.Name) {
				t.Errorf("%s.%s is not classified: %s", of, field.Name, howToClassify)
			}
		}
	}
}
