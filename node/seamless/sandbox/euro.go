package sandbox

import "github.com/edgereel/edgereel/wallet"

// Euro returns the currency of the demo players' accounts.
func Euro() wallet.Currency { return wallet.Currency{Code: "EUR", Exponent: 2} }
