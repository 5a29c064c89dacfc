package pin

import (
	"slices"
	"strings"
	"testing"
)

func TestClosestCounterparts(t *testing.T) {
	for name, c := range map[string]struct{ prod, want, others string }{
		"a region":                  {"prod/eu/app", "dev/eu/app", "dev/us/app dev/eu/db"},
		"a region that dev lacks":   {"prod/us/app", "dev/eu/app", "dev/eu/db"},
		"a region only in prod":     {"prod/eu/app", "dev/app", "dev/db dev/us/cache"},
		"a region last":             {"shop/dns/us", "shop-staging/dns/us", "shop-staging/iam/us"},
		"an account's name":         {"accounts/shop-prod/logs", "accounts/shop-staging/logs", "accounts/blog-staging/logs"},
		"an account's number":       {"111111111111/eu/app", "222222222222/eu/app", "222222222222/us/app 222222222222/eu/db"},
		"an account and a stage":    {"shop/eu/prod/api/dns", "shop-dev/eu/dev/api/dns", "shop-dev/eu/dev/dns shop-dev/eu/dev/web/dns"},
		"the environment last":      {"net/envs/production", "net/envs/development", "org/envs/development net/unit/development"},
		"the environment in a name": {"stacks/prod-api", "stacks/dev-api", "stacks/dev-db stacks/dev-api-gateway"},
		"roots":                     {"//app:prod", "//app:dev", "//db:dev"},
		"roots of regions":          {"//app:prod_eu", "//app:dev_eu", "//app:dev_us //db:dev_eu"},
		"roots of namesakes":        {"//shop/app:prod", "//shop/app:dev", "//blog/app:dev //shop/db:dev"},

		"tie: no twin":               {"prod/eu/billing", "dev/eu/app dev/eu/message-queue", "dev/us/app"},
		"tie: a renamed twin":        {"prod/fleet", "dev/fleet-ansible dev/db", ""},
		"tie: two other regions":     {"prod/ap/app", "dev/eu/app dev/us/app", "dev/eu/db"},
		"tie: the environment twice": {"prod/prod-api", "dev/dev-api dev/dev-db", ""},

		// Nothing tells that the last name is a region in the first, and a service in the second.
		"tie: a region last":  {"app/prod/eu", "db/dev/eu app/dev/us", "db/dev/us"},
		"tie: a service last": {"prod/eu/app", "dev/us/app dev/eu/db", "dev/us/db"},
	} {
		t.Run(name, func(t *testing.T) {
			var candidates []*counterpart
			for name := range strings.FieldsSeq(c.others + " " + c.want) {
				consumer := consumerNamed(name)
				candidates = append(candidates, &counterpart{Consumer: consumer, pathParts: partsOf(consumer)})
			}
			var got []string
			for _, found := range partsOf(consumerNamed(c.prod)).closest(candidates) {
				got = append(got, found.Name())
			}
			if !slices.Equal(got, strings.Fields(c.want)) {
				t.Errorf("%s follows %s, want %s", c.prod, got, c.want)
			}
		})
	}
}

func consumerNamed(name string) *Consumer {
	c := &Consumer{Dir: DirectoryOf(name)}
	if strings.HasPrefix(name, "//") {
		c.Label = name
	}
	return c
}
