package tfcli

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

func bytesField(number protowire.Number, parts ...[]byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), slices.Concat(parts...))
}

func resourceChange(address string, action uint64, values ...string) []byte {
	var change []byte
	if action != 0 {
		change = protowire.AppendVarint(protowire.AppendTag(nil, actionField, protowire.VarintType), action)
	}
	for _, value := range values {
		change = append(change, bytesField(valuesField, bytesField(msgpackField, []byte(value)))...)
	}
	return bytesField(resourceChangesField, bytesField(addressField, []byte(address)), bytesField(changeField, change))
}

func TestPlannedChangesThatConcernAFile(t *testing.T) {
	const (
		keep, create, read, update = 0, 1, 2, 3
		file                       = ".terraform/modules/a.b/out/fn.zip"
	)
	for name, c := range map[string]struct {
		change []byte
		want   bool
	}{
		"in the call":             {resourceChange("module.a.module.b.x.y", create), true},
		"in an instance":          {resourceChange(`module.a["p.q]"].module.b[0].x.y[1]`, deleteAction), true},
		"below the call":          {resourceChange("module.a.module.b.module.c.x.y", update), true},
		"in the caller":           {resourceChange("module.a.x.y", create), false},
		"in a call like it":       {resourceChange("module.a.module.bb.x.y", create), false},
		"unchanged":               {resourceChange("module.a.module.b.x.y", keep, file), false},
		"a data source":           {resourceChange("module.a.module.b.data.x.y", read), false},
		"a data source that asks": {resourceChange("data.x.y", read, "", file), true},
		"named":                   {resourceChange("x.y", update, "", "fn.zip; unzip /ws/"+file+" -d ../.."), true},
		"named from a submodule":  {resourceChange("x.y", create, ".terraform/modules/a.b/sub/../out/./fn.zip"), true},
		"named on Windows":        {resourceChange("x.y", create, `C:\ws\.terraform\modules\a.b\out\fn.zip`), true},
		"named before":            {resourceChange("x.y", update, file, "other"), false},
		"named, and destroyed":    {resourceChange("x.y", deleteAction, file), false},
		"another call's is named": {resourceChange("x.y", create, ".terraform/modules/c/out/fn.zip"), false},
	} {
		version := protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), 3)
		plan := fileWith(t, planWith(t, slices.Concat(version, resourceChange("other.y", create), c.change), 0))
		got, err := HasPlannedChange(plan, func(p PlannedChange) bool { return p.IsResourceIn("a.b") || p.Names("modules/a.b/out/fn.zip") })
		if got != c.want || err != nil {
			t.Errorf("%s: got %t, %v", name, got, err)
		}
	}
}

func TestChangesOfACutPlanAreAnError(t *testing.T) {
	message := resourceChange("x.y", 1)
	plan := fileWith(t, planWith(t, message[:len(message)-1], 0))
	if _, err := HasPlannedChange(plan, func(PlannedChange) bool { return false }); err == nil {
		t.Error("got no error")
	}
}
