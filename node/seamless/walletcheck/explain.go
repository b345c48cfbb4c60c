package walletcheck

import (
	"context"
	"crypto/tls"
	"errors"

	"github.com/edgereel/edgereel/node/seamless/pam"
)

// cureOf says what to do about the failure of an ordinary call.
func cureOf(err error) string {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch code := pam.CodeOf(err); {
	case untrusted:
		return "check that the certificate is valid for the URL's host, and pass --ca-file if a private CA has signed it"
	case errors.Is(err, pam.ErrNotSent):
		return "check the URL's scheme, host and port, and that the casino's firewall admits this machine"
	case errors.Is(err, context.DeadlineExceeded):
		return "make the wallet respond within --call-timeout"
	case code == pam.WrongKey:
		return "put the bearer key that the casino has issued into --key-file"
	case code == pam.MissingProvider:
		return "pass the name by which the casino knows you as --provider"
	case code.IsSession():
		return "get a new token for the test player from the casino, and check --player"
	case code == pam.PlayerNotFound, code == pam.AccountNotFound, code == pam.WrongCurrency:
		return "check --player, and that the player has an account in --currency"
	case code == pam.GameNotFound:
		return "pass a game that the casino has registered as --game"
	case code != "":
		return "check that the test player may bet --stake, and that amounts are read as major units"
	}
	return "check --key-file, and that --url is the part before /players; the wallet must respond with the JSON in docs/casino/seamless-wallet.md"
}
