// Package locktarget runs the lock target ([Lock], in lock.go) and sync ([Sync], in sync.go). Both take the same steps, and each step
// returns a value for the next. The files of a step start with the name in parentheses:
//
//  1. open reads the facts and mirror_json into a checkout, and lets the decisions in mirror_json override the facts (checkout).
//  2. gather adds the consumers of the scope, their records, their lock files and what Git knows about them (gather).
//  3. choose makes a choice: the versions of all consumers, and the mirror that holds them (choose).
//  4. settle has the choice verified. After a failure it chooses again, until nothing new fails (settle).
//  5. compare makes the diff between what each directory had and what it gets, and the report adds warnings and advice (report).
//  6. write changes the files (write). A check and a dry run end before this step.
//
// Steps 3 and 4 repeat. The comment in settle.go says why each of their loops exists, and why it ends.
//
// The rules of the optional targets are read and written through the buildfiles.Targets that the caller passes. Sync belongs to those
// targets, but sync.go and report_sync.go stay here, because they use the private types of every step.
//
// To learn which versions are locked and written, you can skip the report_*.go files, which are nearly half of the package. They decide
// what the user is told, and whether the run counts as failed, but they change no version and no file of the checkout. The view*.go files
// answer --tree, --why, --sbom and the wrapper's --locked from the stored files, and write nothing either.
//
// The tests in this directory cover what [Lock] adds to the verifier, which has its own tests. The steps are tested in tools/tfmirror.
package locktarget
