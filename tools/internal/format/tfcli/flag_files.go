package tfcli

import "strings"

// FlagFiles returns the files that TF_CLI_ARGS* names, as they are written.
func FlagFiles(getenv func(name string) string) (files []string) {
	for _, command := range []string{"init", "plan", "apply", "destroy"} {
		line, _ := Parse([]string{command}, getenv) // a run reports the error
		for _, flag := range line.Only("var-file", "backend-config", "target-file", "exclude-file") {
			if flag.Name != "backend-config" || !strings.Contains(flag.Value, "=") {
				files = append(files, flag.Value)
			}
		}
	}
	return files
}
