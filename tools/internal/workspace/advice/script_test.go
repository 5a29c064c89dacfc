package advice

import (
	"strings"
	"testing"
)

// Whatever a script passes beyond the files of the environments leaves a blank. A key has the blanks at the end, or the whole directive.
func TestScripts(t *testing.T) {
	const complete = "var_files={env}.tfvars backend_files={env}.tfbackend"
	for blanks, scripts := range map[string][]string{
		"": {
			"terraform init -input=false -backend-config=$ENV.tfbackend\nterraform plan -var-file ${ENV}.tfvars -out $PLAN > $LOG",
			"terraform -chdir=db apply \\\r\n  -var-file=./$ENV.tfvars \\\r\n  -auto-approve\r\n" +
				"tofu plan -var-file=${{ matrix.env }}.tfvars",
			"terraform plan -var-file=dev.tfvars\nterraform plan -var-file=prod.tfvars\nterraform apply saved.plan",
			"terraform:\n  var_file: db/${{ matrix.env }}.tfvars\n  backend_config_file: db/${{ matrix.env }}.tfbackend\n  a: b",
			`run(["terraform", "plan", "-var-file", f"{env}.tfvars"])`,
			`{"up": "terraform apply -var-file=\"$ENV.tfvars\" -auto-approve",`,
			"variables:\n  TF_VAR_other: 1\nsize: 1",
			"terraform init -backend-config=secret_key=$KEY",
			"terraform plan -var-file=${{ github.workspace }}/db/$ENV.tfvars",
			"# Reads prod.tfvars\npaths:\n- 'db/*.tfvars'\nrun: test -f $ENV.tfvars && terraform plan -var-file=\"$ENV\".tfvars",
			"terraform apply -auto-approve saved.plan",
			"inputs:\n  tf-backend-config-file:\n    type: string\n    required: true\n  var-file:\n    description: For terraform",
			"_TF_WORKSPACE: /workspace/terraform\nrun: cd $_TF_WORKSPACE",
			"terraform:\n  env:\n    MAPPED_ENV_VAR: $(plan.changed)",
		},
		"backend_files=<FILE>": {
			"terraform init -backend-config=$ENV.tfbackend -backend-config=../ci/eu.properties",
			`terraform init -backend-config=$ENV.tfbackend -backend-config="$STATE_KEY_ARG"`,
			"terraform:\n  backend_config_file: |\n    db/dev.tfbackend\n    eu.hcl",
		},
		"var_files={env}.tfvars backend_files=<FILE> backend_files={env}.tfbackend backend_files=<FILE>": {
			"terraform init -backend-config=$ENV.tfbackend -backend-config=$REGION.tfbackend",
		},
		"var_files={env}.tfvars backend_files=<FILE> backend_files={env}.tfbackend": {
			"terraform init -backend-config=eu.hcl -backend-config=$ENV.tfbackend",
			"terraform init -backend-config=../ci/$ENV.tfbackend",
			"terraform init -backend-config=$HOME/$ENV.tfbackend",
			"terraform:\n  backend_config: ${{ secrets.BACKEND }}",
			"terraform init -backend-config=./env-${env_name}.remote",
			"- terraform\n- -backend-config\n- eu.hcl",
		},
		"backend_config=key=<VALUE> backend_config=region=<VALUE>": {
			"terraform:\n  backend_config: |\n    region=eu-west-1\n\n    key=live/${{ matrix.env }}\n  path: db",
			"terraform:\n  backend_config: region=a,key=b",
			"terraform:\n  backend_config:\n    region: a\n    key: b",
			`terraform.init({ backendConfig: { region: "a", key: "b" } })`,
			"OUT=$(terraform init --backend-config region=a -backend-config 'key=b')",
		},
		"backend_config=<NAME>=<VALUE>": {`terraform init -backend-config="$k=$v"`},
		"var_files=<FILE>": {
			`terraform plan -var-file=$ENV.tfvars -var-file="$SIZING_FILE"`,
			"terraform:\n  var_files:\n  - db/dev.tfvars\n  - big.tfvars",
		},
		"var_files=<FILE> " + complete: {
			"terraform plan -var-file=global.tfvars -var-file=$ENV.tfvars\nterraform apply -var-file=global.tfvars -var-file=$ENV.tfvars",
			"terraform plan -var-file=$SHARED -var-file=$ENV.tfvars",
			"terraform plan -var-file=../$ENV.tfvars",
			"terraform plan -var-file=/etc/$ENV.tfvars",
			"terraform plan -var-file=$CONF_DIR/$ENV.tfvars",
			"terraform plan -var-file=$CONF_DIR/prod.tfvars",
		},
		"var_files=<FILE> " + complete + " var_files=<FILE>": {
			"terraform plan -var-file=global.tfvars -var-file=$ENV.tfvars -var-file=local.tfvars",
			"terraform plan -var-file=$SIZE.tfvars -var-file=$ENV.tfvars",
			"terraform plan -var-file=dev.tfvars -var-file=prod.tfvars",
		},
		"tfvars=size=<VALUE> <ARGUMENTS>": {"export TF_VAR_size=5\nterraform apply", `{"up": "terraform apply -var \"size=5\""}`},
		"tfvars=size=<VALUE>": {
			"uses: dflook/terraform-apply\nwith:\n  variables: |\n    other = 1\n    size = 5",
			`{"up": "terraform apply -var-file=$ENV.tfvars -var \"size=5\""}`,
			`terraform.apply(var={"size": 5})`,
			"terraform:\n  tf_vars:\n    size: 5",
		},
		"tfvars=<NAME>=<VALUE>": {
			`terraform plan -var-file=$ENV.tfvars -var "$pair"`, `terraform plan -var-file=$ENV.tfvars -var "$k=$v"`,
			"export TF_VAR_$name=1", "export TF_VAR_db_$name=1",
			"terraform:\n  variables: ${{ inputs.all }}",
		},
		"workspace=<WORKSPACE>": {"$TF workspace select a # terraform", `terraform({ workspace: "a" })`, "terraform.set_workspace(a)"},
		"<ARGUMENTS>": {
			"terraform apply $ARGS", `terraform "$command" "$@"`, "$(TERRAFORM) init $(FLAGS) # terraform", "terraform apply -state=a",
			"tofu apply -auto-approve -target=a.b", "TF_CLI_ARGS_plan: ${{ vars.FLAGS }}", `export TF_CLI_ARGS="$FLAGS"`,
			"cp big.tfvars db/big.auto.tfvars", "export TF_HTTP_ADDRESS=$URL", `run(["terraform", "apply", *extra])`,
			"terraform:\n  backendAzureRmKey: a", "$TERRAFORM -chdir=db plan $$FLAGS", "terraform.exe plan %FLAGS%",
			"sed -i s/app/app-$REGION/ $ENV.tfbackend\nterraform init -backend-config=$ENV.tfbackend",
			`echo "size = 5" >>"$ENV.tfvars" && terraform plan -var-file=$ENV.tfvars`,
			"aws s3 cp s3://conf/$ENV.tfvars .", "envsubst <in | tee db/prod.tfvars", "sed -i s/a/b/ *.tfvars",
			"- run: cp a db/$ENV.tfvars\n- with:\n    var_file: db/$ENV.tfvars",
			"terraform plan -out saved.plan", "terraform apply -auto-approve",
		},
	} {
		for _, text := range scripts {
			s, ok := ReadScript("deploy", []byte(text))
			m := Module{Dir: "db", IsPartial: true, Variables: []string{"size"}, Scripts: []Script{s}, Files: []File{
				file("db/dev.tfvars"), file("db/prod.tfvars"), file("db/dev.tfbackend key=a"), file("db/prod.tfbackend key=b"),
			}}
			got := Suggest([]Module{m}, listerOf(pathsOf(m.Files)))[0].Directive
			want := blanks
			if !strings.Contains(blanks, "{env}") {
				want = strings.TrimSpace(complete + " " + blanks)
			}
			if !ok || got != want {
				t.Errorf("%s\ngot  %s\nwant %s", text, got, want)
			}
		}
	}
}
