// Package backend decides which state a root module uses: its backend and its workspace.
//
// Each target has its own data directory, in which terraform records the backend at init. terraform stops with "Backend configuration
// changed" if that record differs from the code. The aim is that it stops whenever the state's address changes, and at no other time.
// Before each init:
//
//  1. Read what the user has written: the backend block, or the backend attribute in its place, and then backend_files and
//     backend_config. A root with either of those two, or with a workspace attribute, declares its state (Setup).
//  2. If the root declares its state, use the attributes and nothing from plain terraform, because all environments share the module's
//     directory. The shell may add settings, such as credentials, but one that contradicts an attribute stops the run. If the address is
//     the recorded one, pass -reconfigure, so that new credentials are no backend change (decideDeclared).
//  3. Otherwise take the backend that plain `terraform init` has recorded in the module's directory, because only that record has the
//     user's -backend-config. The target follows it until it gets settings of its own (follow).
//  4. If the working directory has changed, as when a root becomes staged, rewrite the recorded paths of a local backend. They still name
//     the same files, so nothing is migrated (relocate).
//  5. Pass settings to the init of an undeclared root only if necessary, because any -backend-config makes terraform forget those of
//     the last init (chooseSettings). If TF_CLI_ARGS* has that flag or -reconfigure, repeat what the user has typed (keepTyped).
//     Stop if plain init has since chosen another state than init would use or copy (checkPlain).
//  6. If the user asks for a migration and the state is outside the record, such as in a local file from before the backend attribute,
//     record that backend, so that terraform copies from it. Without such a request, keep a first init from moving a terraform.tfstate
//     that may be another root's (chooseSource).
//  7. Select the workspace. The first of these counts: the declared one, TF_WORKSPACE, the one selected through the target, the one
//     selected with plain terraform, and "default". Stop where two disagree and either could be meant (SelectWorkspace).
//
// Before all that, an undeclared root stops if its backend or workspace was chosen with another TF_DATA_DIR (CheckDataDir).
// An undeclared root whose directory has moved starts with the record, the workspace and the choices of its former label (Adopt).
//
// Steps 2 to 6 are the pure function decide. Init collects its factors and carries out its decision, and Binding tells the result.
// Package migration copies the state of a declared root, and package guard stops a run whose state is elsewhere.
package backend
