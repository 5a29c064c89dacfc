package guard

import (
	"errors"
	"testing"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

func TestVerdict(t *testing.T) {
	unreadable := errors.New("unreadable")
	for name, c := range map[string]struct {
		finding
		want verdict
	}{
		"own and empty":                   {finding{isOwn: true}, goOn},
		"own with resources":              {finding{isOwn: true, hasResources: true}, stop},
		"own and unreadable":              {finding{isOwn: true, doubt: unreadable}, stop},
		"unreadable in another workspace": {finding{isOwn: true, isSelected: true, doubt: unreadable}, warn},
		"another's and empty":             {finding{}, goOn},
		"another's with other resources":  {finding{hasResources: true}, warn},
		"another's with the same":         {finding{hasResources: true, recreated: "a.b"}, stop},
		"another's and unreadable":        {finding{doubt: unreadable}, warn},
	} {
		if got := c.verdict(); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestReach(t *testing.T) {
	s3 := tfcli.Backend{Type: "s3", Config: tfcli.Settings{"bucket": "own", "key": "new", "endpoint": "https://s3.example"}}
	azure := tfcli.Backend{Type: "azurerm", Config: tfcli.Settings{"storage_account_name": "own", "container_name": "c", "key": "new"}}
	http := tfcli.Backend{Type: "http", Config: tfcli.Settings{"address": "https://own.example/new"}}
	for name, c := range map[string]struct {
		own  tfcli.Backend
		left stateaddr.Address
		want string // the location that is read; empty for none
	}{
		"another key":              {s3, stateaddr.Address{Backend: "s3", Server: "s3.example", Location: "own/old"}, "own/old"},
		"another bucket":           {s3, stateaddr.Address{Backend: "s3", Location: "other/old"}, "other/old"},
		"a workspace":              {s3, stateaddr.Address{Backend: "s3", Location: "own/env:/qa/old"}, "own/env:/qa/old"},
		"bucket from the shell":    {s3, stateaddr.Address{Backend: "s3", Location: "key=a,b,workspace=qa", Workspace: "qa"}, "own/env:/qa/a,b"},
		"an endpoint in a setting": {s3, stateaddr.Address{Backend: "s3", Location: "key=a,endpoint=b"}, "own/a,endpoint=b"},
		"another endpoint":         {s3, stateaddr.Address{Backend: "s3", Server: "other.example", Location: "own/old"}, ""},
		"a host as the bucket":     {s3, stateaddr.Address{Backend: "s3", Location: "bucket=other.example#,key=old"}, ""},
		"another backend":          {s3, stateaddr.Address{Backend: "gcs", Location: "own/old/default.tfstate"}, ""},
		"another container":        {azure, stateaddr.Address{Backend: "azurerm", Location: "own/d/old"}, "own/d/old"},
		"another storage account":  {azure, stateaddr.Address{Backend: "azurerm", Location: "other/c/old"}, ""},
		"the same in an outline":   {azure, stateaddr.Address{Backend: "azurerm", Location: "storage_account_name=other,key=old"}, ""},
		"another path":             {http, stateaddr.Address{Backend: "http", Location: "https://own.example/old"}, "https://own.example/old"},
		"another host":             {http, stateaddr.Address{Backend: "http", Location: "https://other.example/old"}, ""},
		"the host as a user":       {http, stateaddr.Address{Backend: "http", Location: "https://own.example@other.example/old"}, ""},
		"no TLS":                   {http, stateaddr.Address{Backend: "http", Location: "http://own.example/old"}, ""},
	} {
		old, workspace, err := reach(inventory.Left{State: c.left}, c.own)
		own := stateaddr.Of(c.own, stateaddr.Context{})
		var got stateaddr.Address
		if err == nil && sharesServer(c.left, own) {
			got = stateaddr.Of(old, stateaddr.Context{Workspace: workspace})
		}
		if got.Location != c.want || c.want != "" && got.Server != own.Server {
			t.Errorf("%s: got %s, %v", name, got, err)
		}
	}
}
