// Command openapiclient funds a wallet and plays a round with a generated client.
//
//	go tool oapi-codegen -generate types,client -package main -o client.go openapi.json
//	OPERATOR_TOKEN=... go run . SERVER_URL
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"net/http"
	"os"

	_ "github.com/oapi-codegen/runtime" // pins what the generated client.go imports
)

func bearer(token string) RequestEditorFn {
	return func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+token)
		return nil
	}
}

// must exits unless a call succeeded. A real client retries according to the error's effect.
func must[Response interface{ StatusCode() int }](res Response, err error) Response {
	if err != nil {
		log.Fatal(err)
	}
	if res.StatusCode() != http.StatusOK {
		log.Fatalf("%T has status %d", res, res.StatusCode())
	}
	return res
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: OPERATOR_TOKEN=... openapiclient SERVER_URL")
	}
	c, err := NewClientWithResponses(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	ctx, name, operator := context.Background(), new(rand.Text()), bearer(os.Getenv("OPERATOR_TOKEN"))
	wallet := &must(c.OperatorServiceOpenWalletWithResponse(ctx, OpenWalletRequest{Player: name, Currency: new("EUR"), HomeRegion: new("eu-west")}, operator)).JSON200.Wallet.Wallet
	player := bearer(must(c.OperatorServiceIssuePlayerTokenWithResponse(ctx, IssuePlayerTokenRequest{Player: name, Wallet: wallet, TtlSeconds: new("600")}, operator)).JSON200.Token)

	shown := must(c.PlayerServiceGetWalletWithResponse(ctx, GetWalletRequest{Wallet: wallet, CommitNext: new(true)}, player)).JSON200.Wallet
	session := must(c.PlayerServiceOpenSessionWithResponse(ctx, OpenSessionRequest{
		Wallet: wallet, Game: new("harbor-lines"), Key: new(rand.Text()), ClientSeed: new(rand.Text()), Commitment: &shown.NextCommitment,
	}, player)).JSON200.Session
	spin := PlayRequest{Wallet: wallet, Session: &session.Session, Step: &session.NextStep, Mode: new("base"), StakeMinor: new("100"), RequestId: new(rand.Text())}

	refused, err := c.PlayerServicePlayWithResponse(ctx, spin, player)
	if err != nil || refused.JSON400 == nil {
		log.Fatalf("a spin without money was not refused: %v", err)
	}
	detail := refused.JSON400.Details[0].Debug
	fmt.Println(detail.Effect, detail.Code)

	must(c.OperatorServiceDepositWithResponse(ctx, DepositRequest{Wallet: wallet, TransactionId: new(rand.Text()), AmountMinor: new("1000"), Currency: new("EUR")}, operator))
	played := must(c.PlayerServicePlayWithResponse(ctx, spin, player)).JSON200
	fmt.Println("round", played.Round, "win", played.WinMinor, "balance", played.BalanceMinor)
}
