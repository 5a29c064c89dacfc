bcr_test_module:
  module_path: e2e/smoke
  matrix:
    bazel: [7.x, 8.x, 9.x]
    platform: [debian12, ubuntu2204, macos_arm64]
  tasks:
    run_tests:
      name: Run test module
      bazel: ${{ bazel }}
      platform: ${{ platform }}
      build_targets: ["//..."]
      test_targets: ["//..."]
