package wrapper

import "context"

// runInit installs the modules first, because their constraints on providers count too.
func (c command) runInit(ctx context.Context) (int, error) {
	c, err := c.withModules(ctx)
	if err != nil {
		return 0, err
	}
	if c, err = c.withPackages(ctx); err != nil {
		return 0, err
	}
	return c.becomeTool()
}

func (c command) runGet(ctx context.Context) (int, error) {
	c, err := c.withModules(ctx)
	if err != nil {
		return 0, err
	}
	return c.becomeTool()
}
