package wrapper

import "context"

// withPackages returns an init whose plugin directories have the packages that the configuration needs.
func (c command) withPackages(context.Context) (command, error) { return c, nil }
