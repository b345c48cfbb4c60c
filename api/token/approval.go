package token

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"time"
)

// Payment identifies a withdrawal, reversal, chargeback, correction or erasure for its approval.
type Payment struct {
	Wallet, TransactionID string
	// AmountMinor and Currency are set for a withdrawal, and Original for a reversal.
	AmountMinor        int64
	Currency, Original string
	// Chargeback is set for a chargeback, which may have all three.
	Chargeback bool
	// Correction is set for a correction, whose amount is negative for a debit.
	Correction bool
	// ErasedPlayer is set alone, for the erasure of a player.
	ErasedPlayer string
}

func (p Payment) digest() string {
	text := fmt.Appendf(nil, "%x %x %d %x %x %t", p.Wallet, p.TransactionID, p.AmountMinor, p.Currency, p.Original, p.Chargeback)
	if p.Correction {
		text = append(text, " correction"...)
	}
	if p.ErasedPlayer != "" {
		text = fmt.Appendf(text, " erasure %x", p.ErasedPlayer)
	}
	sum := sha256.Sum256(text)
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// Approval signs the statement that the subject of a personal token approves a payment.
// The result is verified and revoked like that token, but has none of its roles.
func (i Issuer) Approval(approver Claims, payment Payment, ttl time.Duration) (string, error) {
	if approver.Subject == "" || !approver.Can(RolePayments) {
		return "", errors.New("issue approval: the approver needs a personal token that may make payments")
	}
	personal := &personalClaims{Subject: approver.Subject, Payment: payment.digest()}
	return i.issue(privateClaims{Operator: approver.Operator, Roles: []string{rolePersonal}, Generation: approver.Generation, Personal: personal}, ttl)
}

// Approves reports whether the claims are those of an approval of the operator's payment.
func (c Claims) Approves(operator string, payment Payment) bool {
	return c.Operator == operator && c.PaymentDigest == payment.digest()
}
