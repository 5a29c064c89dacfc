package pin

import "rules_tf_mirror/tools/internal/mirror/module"

// SetTip gives a catalog the answer of a Git server, so that it does not start Git to ask.
func (c *Catalog) SetTip(branch string, tip module.Tip) { c.tips[branch] = tip }
