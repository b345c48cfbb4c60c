package node_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/pools"
)

// testLanguages supplies, replaces and removes a language at the edge.
func (c launchCluster) testLanguages(t *testing.T) {
	brands := func(holder, role string) edgereelv1connect.BrandServiceClient {
		bearer, err := c.issuer(t, cluster1, 0).Operator(holder, []string{role}, time.Hour)
		must(t, err)
		return edgereelv1connect.NewBrandServiceClient(c.client(launchEdge, bearer))
	}
	acme, rival := brands("acme", token.RoleOperator), brands("rival", token.RoleOperator)
	file := func(spin string) *string {
		return new(`{"language":"PT","page":{"spin":"` + spin + `"},"jackpot":{"title":"Acumulado"}}`)
	}
	c.newPlayer(t, "joana", "us-east", 100)
	p := c.enter(t, c.operator, realLaunch("joana", launchGame))
	lobby := edgereelv1connect.NewLobbyServiceClient(c.client(launchEdge, p.token))
	pageReads := func(want string) {
		t.Helper()
		poll.Value(t, "the page reads "+want, patience, func(ctx context.Context) (bool, error) {
			res, err := lobby.GetRules(ctx, &edgereelv1.GetRulesRequest{Language: "pt-BR", PageTexts: true})
			if got := strings.Join(res.GetLanguageFiles(), ""); err == nil && got != want {
				err = fmt.Errorf("got %s", got)
			}
			return true, err
		})
	}
	stored := func(spin string) string { return strings.Replace(*file(spin), "PT", "pt", 1) }

	returns(t, "wrong_operator", rival.SetBrand, &setBrand{Operator: "acme", LanguageJson: file("x")})
	returns(t, "unknown_operator", brands("sre", token.RoleAdmin).SetBrand, &setBrand{Operator: "nobody", LanguageJson: file("x")})
	for _, req := range []*setBrand{
		{LanguageJson: file("{win}")},
		{LanguageJson: new("")},
		{RemoveLanguage: new("Portuguese")},
		{LanguageJson: file("x"), TimeZone: new("UTC")},
		{LanguageJson: file("x"), RemoveLanguage: new("ja")},
		{LanguageJson: file("x"), IfRevision: new(uint64(1))},
	} {
		returns(t, "invalid", acme.SetBrand, req)
	}
	retried(t, rival.SetBrand, &setBrand{LanguageJson: file("Rival")})
	pageReads("")

	res := retried(t, acme.SetBrand, &setBrand{LanguageJson: file("Rodar")})
	if warnings := fmt.Sprint(res.GetWarnings()); !strings.Contains(warnings, "page.stake,") || strings.Contains(warnings, "page.spin,") || fmt.Sprint(res.GetBrand().GetLanguages()) != "[pt]" {
		t.Errorf("got %s", res)
	}
	pageReads(stored("Rodar"))
	retried(t, acme.SetBrand, &setBrand{LanguageJson: file("Girar")})
	pageReads(stored("Girar"))
	for range 40 { // retries do not count towards the operator's 30 changes an hour
		retried(t, acme.SetBrand, &setBrand{LanguageJson: file("Girar")})
	}

	returns(t, "wrong_operator", rival.GetBrand, &edgereelv1.GetBrandRequest{Operator: "acme", Language: "pt"})
	returns(t, "invalid", acme.GetBrand, &edgereelv1.GetBrandRequest{Language: "Portuguese"})
	shown := retried(t, acme.GetBrand, &edgereelv1.GetBrandRequest{Language: "pt_br"}).GetLanguageJson()
	for _, want := range []string{`"language": "pt-BR"`, `"spin": "Girar"`, `"won": "Won {win}"`} {
		if !strings.Contains(shown, want) {
			t.Errorf("want %s in %s", want, shown)
		}
	}

	c.setBrand(t, pools.Set(pools.Rare("euros", launchGame)))
	digest := retried(t, c.launches(launchEdge, p.token).Renew, &edgereelv1.RenewRequest{}).GetAccess().GetModuleDigest()
	poll.Value(t, "the terms are translated", patience, func(ctx context.Context) (bool, error) {
		rules, err := lobby.GetRules(ctx, &edgereelv1.GetRulesRequest{Digest: digest, Language: "pt-BR"})
		if err == nil && !strings.Contains(rules.GetRulesJson(), "Acumulado") {
			err = fmt.Errorf("got %s", rules)
		}
		return true, err
	})
	c.setBrand(t, pools.Set())

	for _, wantWarnings := range []int{0, 1} {
		if res := retried(t, acme.SetBrand, &setBrand{RemoveLanguage: new("Pt")}); len(res.GetWarnings()) != wantWarnings || len(res.GetBrand().GetLanguages()) > 0 {
			t.Errorf("got %s, want %d warnings and no language", res, wantWarnings)
		}
	}
	pageReads("")
	if kept := retried(t, rival.GetBrand, &edgereelv1.GetBrandRequest{Language: "pt"}).GetLanguageJson(); !strings.Contains(kept, `"spin": "Rival"`) {
		t.Errorf("the other brand has %s", kept)
	}
}
