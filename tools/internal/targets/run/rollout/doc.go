// Package rollout is the sequence of one run of //tf:roots: it selects root modules, builds them, has them planned and
// applied, and reports the result. The packages below it are the steps:
//
//   - Select: graph finds the roots through Bazel, and selection and changed narrow them down.
//   - Run and report: schedule starts their executables in dependency order, with step and summary. Each plans as package root describes.
//   - Deploy in CI: ci
package rollout
