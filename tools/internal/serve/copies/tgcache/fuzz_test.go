package tgcache

import (
	"strings"
	"testing"
)

func FuzzParseCommand(f *testing.F) {
	f.Add("run --all --working-dir live --source-map a=b --experiment cas -- plan -out x")
	f.Add("stack run --out-dir=o --terragrunt-download-dir d apply")
	f.Fuzz(func(_ *testing.T, typed string) {
		c, _ := ParseCommand(strings.Split(typed, " "), "/repo", func(string) string { return "" })
		c.remaps("a//b?ref=c")
	})
}
