package e2e

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// signingKey returns a brand's current key, or nil if it does not sign yet.
func (b *books) signingKey(operator string) ed25519.PrivateKey {
	stored, _ := b.signingKeys.Load(operator)
	key, _ := stored.(ed25519.PrivateKey)
	return key
}

// writeKeyPair creates NAME.pem and NAME.pub.pem in the working directory.
func (d *day) writeKeyPair(name string) ed25519.PrivateKey {
	public, private, err := ed25519.GenerateKey(nil)
	d.must(err)
	der, err := x509.MarshalPKCS8PrivateKey(private)
	d.must(err)
	d.must(os.WriteFile(filepath.Join(d.home, name+".pem"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600))
	der, err = x509.MarshalPKIXPublicKey(public)
	d.must(err)
	d.must(os.WriteFile(filepath.Join(d.home, name+".pub.pem"), pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}), 0o600))
	return private
}

// changeAccess runs "operator access" with a brand's own token and the key NAME.pem.
func (d *day) changeAccess(brand int, name string, flags ...string) {
	file, path := *d.file, filepath.Join(d.home, "brand.json")
	file.CA, file.OperatorToken, file.SigningKey = d.file.CAFile(), d.brands[brand].Token, name+".pem"
	d.must(clusterfile.Write(path, &file))
	d.ok(d.runAny(append([]string{"operator", "access", "--cluster", path}, flags...)...))
}

// requireSignatures makes both brands sign every request for the rest of the day.
func (d *day) requireSignatures() {
	for i, operator := range dayBrands {
		d.signingKeys.Store(operator, d.writeKeyPair(operator))
		d.changeAccess(i, operator, "--add-key", operator+".pub.pem")
		d.changeAccess(i, operator, "--require-signatures", "true", "--networks", "127.0.0.0/8")
	}
	d.expectAudit("acme: access changed")
	d.openWallets(len(d.accounts)+24, sharedDepositID) // one for each brand, currency and region
	d.checkTokensAloneFail()
}

// replaceSigningKeys lets one brand rotate its key. The other has lost its key and needs
// an administrator.
func (d *day) replaceSigningKeys() {
	next := d.writeKeyPair("acme-2")
	d.changeAccess(0, "acme", "--add-key", "acme-2.pub.pem")
	d.signingKeys.Store("acme", next)
	d.changeAccess(0, "acme-2", "--remove-key", "acme.pub.pem")

	d.signingKeys.Store("rival", d.writeKeyPair("rival-2"))
	d.ok(d.run("operator", "access", "rival", "--add-key", "rival-2.pub.pem", "--remove-key", "rival.pub.pem", "--reason", "key lost"))
	d.expectAudit("sre: access changed")
	d.checkTokensAloneFail()
}

// checkTokensAloneFail sends an unsigned deposit for each brand to every node.
func (d *day) checkTokensAloneFail() {
	for _, node := range d.members() {
		unsigned := d.reach(node)
		d.forEach(d.accounts[:len(dayBrands)], func(_ *client.Operator, a *account) error {
			err := refusalOf(d.ctx, unsigned.Operator(d.brands[a.brand].Token).Deposit,
				&edgereelv1.DepositRequest{Wallet: a.wallet, TransactionId: "unsigned", AmountMinor: 1, Currency: a.currency})
			if code := client.CodeOf(err); code != "signature_missing" {
				return fmt.Errorf("an unsigned deposit at %s returned code %q", node, code)
			}
			return nil
		})
		unsigned.Close()
	}
}

// grantUnsigned has an agent without a key use up the brand's ceiling, and a clerk freeze a
// player's money.
func (d *day) grantUnsigned() {
	a, unsigned := d.promoted[0], d.clientWith(client.Config{Observe: d.recorder.Observe}, d.members()...)
	defer unsigned.Close()
	agent, grant := unsigned.Operator(d.brands[a.brand].agent), goodwill(a, "goodwill")
	d.ok(d.run("operator", "access", dayBrands[a.brand], "--unsigned-grants", fmt.Sprint(a.currency, "=", dayStakeMinor), "--reason", "goodwill"))
	d.await("the ceiling", func() error {
		_, err := agent.GrantFreeRounds(d.ctx, grant)
		return err
	})
	_, err := agent.CancelFreeRounds(d.ctx, &edgereelv1.CancelFreeRoundsRequest{Wallet: a.wallet, GrantId: grant.GetGrantId()})
	d.must(err)
	_, err = d.clerk(a).BlockPlayer(d.ctx, &edgereelv1.BlockPlayerRequest{
		Player: "suspect", Key: "freeze", BlockId: "aml", FreezeMoney: true, AllowUnknownPlayer: true, Reason: "source of funds",
	})
	d.must(err)
	d.checkUnsignedStaff()
}

func goodwill(a *account, id string) *edgereelv1.GrantFreeRoundsRequest {
	grant := dayGrant(a, time.Now().Add(time.Hour).UnixMilli())
	grant.GrantId, grant.Rounds = id, 1
	return grant
}

// checkUnsignedStaff expects that the ceiling is still used up, and that the freeze holds.
func (d *day) checkUnsignedStaff() {
	a, unsigned := d.promoted[0], d.reach(d.voters...)
	defer unsigned.Close()
	agent := unsigned.Operator(d.brands[a.brand].agent)
	if err := refusalOf(d.ctx, agent.GrantFreeRounds, goodwill(a, "more")); client.CodeOf(err) != "signature_missing" || !strings.Contains(err.Error(), "only 0 of") {
		d.t.Fatalf("%s: an unsigned grant above the ceiling returned %v", d.act, err)
	}
	lift := &edgereelv1.UnblockPlayerRequest{Player: "suspect", Key: "lift", BlockId: "aml", Reason: "they asked"}
	if err := refusalOf(d.ctx, agent.UnblockPlayer, lift); client.CodeOf(err) != "signature_missing" {
		d.t.Fatalf("%s: lifting a freeze without a signature returned %v", d.act, err)
	}
}
