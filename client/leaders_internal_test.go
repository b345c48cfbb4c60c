package client

import (
	"slices"
	"testing"
)

func TestLikelyLeaders(t *testing.T) {
	c, low, middle, high := &Client{}, &node{}, &node{}, &node{}
	for wallet, leader := range map[string]*node{"10aa": low, "80aa": middle, "f0aa": high, "": high, "20aa": nil} {
		c.noteLeader(wallet, leader)
	}
	for wallet, want := range map[string][]*node{
		"80bb": {middle}, "20aa": {low, middle}, "e0aa": {high, middle}, "00aa": {low}, "ffaa": {high}, "": nil, "no wallet": nil,
	} {
		if got := c.likelyLeaders(wallet); !slices.Equal(got, want) {
			t.Errorf("wallet %q has the leaders %p, want %p", wallet, got, want)
		}
	}
}
