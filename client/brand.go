package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// SetBrand creates or changes an operator. It is safe to retry.
func (o *Operator) SetBrand(ctx context.Context, request *edgereelv1.SetBrandRequest) (*edgereelv1.SetBrandResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "set_brand", timeout: operateCall}, (*node).SetBrand, request)
}

// Brand returns an operator's settings and catalogue. An empty name means the token's operator.
func (o *Operator) Brand(ctx context.Context, operator string) (*edgereelv1.Brand, error) {
	res, err := invoke(ctx, &o.handle, operation{kind: "get_brand", timeout: operateCall}, (*node).GetBrand, &edgereelv1.GetBrandRequest{Operator: operator})
	return res.GetBrand(), err
}

// LanguageFile returns a complete language file with the texts that an operator's players read in a
// language. An empty name means the token's operator.
func (o *Operator) LanguageFile(ctx context.Context, operator, language string) (string, error) {
	res, err := invoke(ctx, &o.handle, operation{kind: "get_brand", timeout: operateCall}, (*node).GetBrand, &edgereelv1.GetBrandRequest{Operator: operator, Language: language})
	return res.GetLanguageJson(), err
}

// Brands returns the operators that the token may see, without their catalogues.
func (o *Operator) Brands(ctx context.Context) ([]*edgereelv1.Brand, error) {
	res, err := invoke(ctx, &o.handle, operation{kind: "list_brands", timeout: operateCall}, (*node).ListBrands, &edgereelv1.ListBrandsRequest{})
	return res.GetBrands(), err
}
