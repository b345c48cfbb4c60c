// Package jackpot holds the arithmetic of progressive jackpots: a round's draw, a pool's share of
// the return, and the [Book] in which the registry keeps the pots. It does no I/O. Package wallet
// defines pools, counts contributions and pays prizes.
package jackpot

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

type (
	// Pool defines a jackpot.
	Pool = wallet.JackpotPool
	// Tier holds the terms of one pot.
	Tier = wallet.JackpotTier
	// PotID names a pot.
	PotID = wallet.PotID
)

const domainDraw = "edgereel/jackpot/1"

// Draw decides whether the first step of a round hits a tier. It returns zero if pool is nil.
func Draw(pool *Pool, seed [32]byte, clientSeed string, nonce uint64, costMinor int64) wallet.JackpotDraw {
	if pool == nil {
		return wallet.JackpotDraw{}
	}
	value, roll := randomValues(seed, clientSeed, nonce)
	var draw wallet.JackpotDraw
	if pool.ShardDecides() {
		draw = pool.DrawAt(value, costMinor)
	} else {
		draw.Tier = pool.TierAt(value, costMinor)
	}
	if draw.Terms = pool.Terms(); draw.Tier != 0 {
		draw.Roll = roll
	}
	return draw
}

func randomValues(seed [32]byte, clientSeed string, nonce uint64) (value, roll uint64) {
	b := append(make([]byte, 0, 96), domainDraw...)
	b = append(binary.BigEndian.AppendUint64(b, nonce), clientSeed...)
	mac := hmac.New(sha256.New, seed[:])
	mac.Write(b)
	b = mac.Sum(b[:0])
	return binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])
}

// Verify repeats a recorded draw under its own terms. It accepts a step without a draw.
func Verify(recorded wallet.JackpotDraw, seed [32]byte, clientSeed string, nonce uint64, costMinor int64) error {
	if recorded == (wallet.JackpotDraw{}) {
		return nil
	}
	pool, err := recorded.Terms.Pool()
	if err != nil {
		return err
	}
	switch want := Draw(pool, seed, clientSeed, nonce, costMinor); {
	case want.Capped != recorded.Capped:
		return fmt.Errorf("the jackpot draw wins tier %d from a pot of %d, but the seeds yield tier %d and a pot of %d",
			recorded.Capped.Tier, recorded.Capped.DropsAtMinor, want.Capped.Tier, want.Capped.DropsAtMinor)
	case want != recorded:
		return fmt.Errorf("the jackpot draw has tier %d and roll %d, but the seeds yield tier %d and roll %d", recorded.Tier, recorded.Roll, want.Tier, want.Roll)
	}
	return nil
}
