// Package start decides which settings a short command runs with. There are three sources:
//
//   - Package evaluation derives them from the committed files. That is the usual one, and needs no Bazel.
//   - If it gives up, the script has Bazel build :with_mirror_on_demand, and becomes that target's helper; see FromBazel.
//   - The last result of either serves the commands that must not wait or fail, such as fmt in an editor, or force-unlock in a conflict.
//
// Code belongs in this group if it runs before the user's program does:
//
//	evaluation  derives the settings from the committed files
//	bundle      exports the settings with their packages, and reads them back
//	outline     reads the index of a mirror, and the locked files
//	withmirror  turns the settings into the environment of a command or shell
package start
