package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"text/template"

	"github.com/edgereel/edgereel/games/par"
	"github.com/edgereel/edgereel/internal/textfile"
)

// payDesign is the part of a design of any kind that determines its pay table.
type payDesign struct {
	Kind          string
	UnitsPerStake int `json:"units_per_stake"`
	Lines         [][]int
	Counts        []int
	Symbols       []struct {
		Name string
		Pays any // a list, or one number for a full line
	}
	Feature      *par.Feature
	Scatter      any   // an index or a name
	ScatterPaysX []any `json:"scatter_pays_x"`

	highestCounts []int // of each symbol on any screen, if they are known
}

// rulesOf returns a game's rules.json. The pay table comes from design.json, and so does each
// prize, multiplier and number of spins in the texts, which are a template over the design.
func rulesOf(dir string) ([]byte, error) {
	text, err := textfile.ReadFile(filepath.Join(dir, "design.json"))
	if err != nil {
		return nil, err
	}
	var design payDesign
	var fields map[string]any
	if err := errors.Join(json.Unmarshal(text, &design), json.Unmarshal(text, &fields)); err != nil {
		return nil, err
	}
	if design.Kind == "cascade" {
		cascade, err := par.ParseCascade(text)
		if err != nil {
			return nil, err
		}
		design.highestCounts = cascade.HighestCounts()
	}
	texts, err := template.New("texts.json.tmpl").Option("missingkey=error").Funcs(templateFunctions).ParseFiles(filepath.Join(dir, "texts.json.tmpl"))
	if err != nil {
		return nil, err
	}
	var out, languages bytes.Buffer
	if err := texts.Execute(&languages, fields); err != nil {
		return nil, err
	}
	fmt.Fprintf(&out, "{\n  \"rules\": 1,\n  \"default_language\": \"en\",\n  \"pay_table\": [\n%s\n  ],\n", strings.Join(design.payTable(), ",\n"))
	if len(design.Lines) > 0 {
		fmt.Fprintf(&out, "  \"lines\": %s,\n", strings.ReplaceAll(fmt.Sprint(design.Lines), " ", ", "))
	}
	fmt.Fprintf(&out, "  \"languages\": %s\n}\n", strings.ReplaceAll(strings.TrimSpace(languages.String()), "\n", "\n  "))
	return out.Bytes(), nil
}

var templateFunctions = template.FuncMap{
	"list": func(values []any) string {
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(values), "[]"), " ", ", ")
	},
	"span":  span,
	"times": func(a, b float64) float64 { return a * b },
	// drawn returns the values whose weight is not 0.
	"drawn": func(values, weights []any) (possible []any) {
		for i, weight := range weights {
			if weight != 0.0 {
				possible = append(possible, values[i])
			}
		}
		return possible
	},
}

func span(ascending []any) string {
	return fmt.Sprintf("%v–%v", ascending[0], ascending[len(ascending)-1])
}

// payTable returns one line of JSON for each symbol that pays.
func (d *payDesign) payTable() (rows []string) {
	for i, symbol := range d.Symbols {
		var pays []string
		add := func(count string, units any, unitsPerStake int) {
			if n, _ := units.(float64); n > 0 {
				pays = append(pays, fmt.Sprintf(`{"count": %q, "win_x": "%g"}`, count, n/float64(unitsPerStake)))
			}
		}
		switch list, isList := symbol.Pays.([]any); {
		case d.Feature != nil && i == d.Feature.Scatter:
			add(strconv.Itoa(d.Feature.Scatters), float64(d.Feature.ScatterPayX), 1)
		case d.Scatter == float64(i):
			for count, stakes := range d.ScatterPaysX {
				add(strconv.Itoa(count), stakes, 1)
			}
		case isList:
			for tier, units := range list {
				if d.highestCounts != nil && d.Counts[tier] > d.highestCounts[i] {
					break // nobody can win it
				}
				add(d.countOf(tier), units, cmp.Or(d.UnitsPerStake, len(d.Lines)))
			}
		default:
			add(strconv.Itoa(len(d.Lines[0])), symbol.Pays, d.UnitsPerStake)
		}
		if len(pays) > 0 {
			rows = append(rows, fmt.Sprintf(`    {"symbol": %q, "pays": [%s]}`, symbol.Name, strings.Join(pays, ", ")))
		}
	}
	return rows
}

// countOf returns how many symbols win the pay at an index.
func (d *payDesign) countOf(tier int) string {
	switch {
	case len(d.Counts) == 0:
		return strconv.Itoa(tier)
	case tier == len(d.Counts)-1:
		return fmt.Sprintf("%d+", d.Counts[tier])
	case d.Counts[tier+1] == d.Counts[tier]+1:
		return strconv.Itoa(d.Counts[tier])
	}
	return fmt.Sprintf("%d-%d", d.Counts[tier], d.Counts[tier+1]-1)
}
