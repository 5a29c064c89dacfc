//go:build unix

package roots

import (
	"fmt"
	"strings"
)

// A script loops over the targets with a tag, and a drift check selects by one.
func testTags(m monorepo) {
	m.root("tagged/net", output("id", `"id"`), "", `tags = ["network", "no-remote"]`)
	m.root("tagged/app", takesV, "", `tags = ["application"], tfvars_from = {"v": "//tagged/net:tf#id"}`)
	found, _ := m.sh(0, `bazel query 'attr(tags, network, //tagged/...) + attr(tags, "manual, no-remote", //tagged/...)'`)
	m.equal(strings.Fields(found), []string{"//tagged/net:tf", "//tagged/net:tf.state_reader"})
	m.refuses("bazel run //tagged/net:tf.state_reader -- apply -auto-approve")
	m.equal(m.read("tagged/net/terraform.tfstate"), "")

	m.want(2, "roots plan --detailed-exitcode //tagged/app:tf --build-flag=--build_tag_filters=application", "app=waiting")
	m.want(0, "roots plan --detailed-exitcode //tagged/app:tf --tags=network", "")
	m.sh(1, "roots plan --detailed-exitcode //tagged/... --tags=netwrok")
}

// testEncryption follows OpenTofu's procedure to start encryption and to rotate a key. No resource changes on the way.
func testEncryption(m monorepo) {
	method := func(name, phrase string) string {
		return fmt.Sprintf("key_provider \"pbkdf2\" %q {\npassphrase = %s\niterations = 200000\n}\n"+
			"method \"aes_gcm\" %[1]q { keys = key_provider.pbkdf2.%[1]s }\n", name, phrase)
	}
	encrypt := func(methods, present, fallback string) {
		if fallback != "" {
			fallback = "fallback { method = method." + fallback + " }"
		}
		for _, dir := range []string{"keys/net", "keys/app"} {
			m.write(dir+"/encryption.tf", fmt.Sprintf("variable \"key\" {}\nterraform {\nencryption {\n%sstate {\nmethod = method.%s\n%s\n}\n}\n}\n",
				methods, present, fallback))
		}
	}
	const key = `tfvars_deps = {"key": "//keys:key"}, `
	m.write("keys/BUILD.bazel", public+`genrule(name = "key", outs = ["key.txt"], cmd = "echo a phrase that Bazel builds > $@")`)
	m.root("keys/net", output("id", `"id"`), "", key)
	m.root("keys/app", takesV, "", key+`tfvars_from = {"v": "//keys/net:tf#id"}`)
	m.want(0, "roots apply --auto-approve //keys/...", "net=applied app=applied")

	first := method("first", `"sixteen characters"`)
	encrypt(first+"method \"unencrypted\" \"none\" {}\n", "aes_gcm.first", "unencrypted.none")
	isEncrypted := func(dir string) bool { return strings.Contains(m.read(dir+"/terraform.tfstate"), "encrypted_data") }
	m.want(1, "echo no | roots apply //keys/...", "net=unchanged app=unchanged")
	m.equal(isEncrypted("keys/net"), false)
	m.want(0, "echo yes | roots apply --detailed-exitcode //keys/...", "net=unchanged app=unchanged")
	m.equal(isEncrypted("keys/net") && isEncrypted("keys/app"), true)

	second := method("second", "file(var.key)")
	encrypt(first+second, "aes_gcm.second", "aes_gcm.first")
	out, _ := m.sh(0, "roots plan //keys/net:tf --json")
	m.equal(strings.Contains(out, `"keep_key": 1`), true)
	m.want(0, "roots plan --detailed-exitcode //keys/... --out=../rotation", "net=unchanged app=unchanged")
	m.want(0, "roots apply --auto-approve --from=../rotation", "net=unchanged app=unchanged")
	encrypt(second, "aes_gcm.second", "")
	m.sh(0, "rm -rf .bazel-tf/keys+*; bazel run //keys/app:tf -- plan -detailed-exitcode")

	// A root that has waited for an output needs no review of an empty plan.
	m.write("keys/net/same.tf", output("same", `"id"`))
	m.replace("keys/app/BUILD.bazel", "#id", "#same")
	m.want(0, "roots plan //keys/... --out=../rotation", "net=planned app=waiting")
	m.want(0, "roots apply --auto-approve --from=../rotation", "net=applied app=unchanged")
}
