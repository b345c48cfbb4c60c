package load

import (
	"sync"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/wallet"
)

// Currencies learns each wallet's currency from the read with which its player starts. The zero
// value is ready to use.
type Currencies struct {
	mu       sync.Mutex
	byWallet map[string]wallet.Currency
}

func (c *Currencies) observe(call client.Call) {
	res, _ := call.Response.(*edgereelv1.GetWalletResponse)
	found := res.GetWallet()
	if found == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byWallet == nil {
		c.byWallet = map[string]wallet.Currency{}
	}
	c.byWallet[found.GetWallet()] = wallet.Currency{Code: found.GetCurrency(), Exponent: uint8(found.GetExponent())}
}

// codeOf returns "" if the wallet has not been read.
func (c *Currencies) codeOf(id string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byWallet[id].Code
}

// Common returns the currency of all wallets. It returns false if they differ, or if none was read.
func (c *Currencies) Common() (common wallet.Currency, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, currency := range c.byWallet {
		if ok && currency != common {
			return wallet.Currency{}, false
		}
		common = currency
		ok = true
	}
	return common, ok
}
