package directories

import (
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
)

func TestMain(m *testing.M) { isolate.Run(m) }
