package environment

import "testing"

func FuzzDirective(f *testing.F) {
	f.Add(`envs=dev,prod var_files="a b/{env}.tfvars" backend_config=key={env}.tfstate workspace={env}`)
	f.Fuzz(func(_ *testing.T, text string) {
		_, _ = Parse("live", text)
		ParseMark(text)
	})
}
