default:
  image: $BAZEL_IMAGE
  before_script:
    - git fetch --prune origin '+refs/heads/*:refs/remotes/origin/*'
variables:
  GIT_DEPTH: "0"
preview:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  script:
    - git -c user.name=ci -c user.email=ci@localhost merge --no-edit origin/main
    - .rules_tf_mirror/bin/tflock --check --base origin/main
    - .rules_tf_mirror/bin/with_mirror --locked ci/plan main
plan:
  rules:
    - if: $CI_COMMIT_BRANCH == "main"
  resource_group: production
  script:
    - .rules_tf_mirror/bin/tflock --check --base origin/main
    - .rules_tf_mirror/bin/with_mirror --locked ci/plan applied
  artifacts: { paths: [plans.enc] }
approve: # optional, so that a commit without plans does not block its pipeline
  needs: [plan]
  rules:
    - if: $CI_COMMIT_BRANCH == "main"
      when: manual
      allow_failure: true
  script: [echo Approved]
apply:
  needs: [plan, approve]
  rules:
    - if: $CI_COMMIT_BRANCH == "main"
  resource_group: production
  environment: production
  allow_failure: { exit_codes: 10 } # directories wait
  script:
    - if [ ! -e plans.enc ]; then echo "Nothing to apply"; exit 0; fi
    - .rules_tf_mirror/bin/with_mirror --locked ci/apply
