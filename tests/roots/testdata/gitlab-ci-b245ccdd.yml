# Tests and previews merge requests, and applies the default branch once a person has approved its plans.
# Set-up: docs/targets/deploying.md of rules_tf_mirror.
workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
default:
  image: $BAZEL_IMAGE # with Git, Go, and Bazelisk as bazel
variables:
  GIT_DEPTH: "0"

.roots:
  id_tokens:
    AWS_ID_TOKEN: { aud: sts.amazonaws.com }
  before_script:
    - &build_roots >- # build events would hold the job's tokens
      env -u PLAN_KEY -u REPO_TOKEN bazel run --lockfile_mode=error --script_path=.git/roots @rules_tf_mirror//tf:roots
      --bes_backend= --build_event_binary_file= --build_event_json_file= --build_event_text_file=
      --experimental_workspace_rules_log_file=/dev/null
    # Terraform exchanges this token for the role in the variable AWS_ROLE_ARN. Later jobs reuse the checkout, so it is kept elsewhere.
    - &write_token |
      if [ -n "$AWS_ROLE_ARN" ]; then
        mkdir -m 700 "/tmp/id-token-$CI_JOB_ID"
        export AWS_WEB_IDENTITY_TOKEN_FILE="/tmp/id-token-$CI_JOB_ID/aws"
        printf %s "$AWS_ID_TOKEN" > "$AWS_WEB_IDENTITY_TOKEN_FILE"
      fi
  after_script:
    - rm -rf "/tmp/id-token-$CI_JOB_ID"

test:
  stage: test
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  cache: { key: downloads, paths: [.downloads] } # shared by all merge requests, so plan and apply must not restore it
  script:
    - &link_cache | # GitLab caches only files in the project, where Bazel 9 refuses its repository cache
      mkdir -p .downloads ~/.cache/bazel-gitlab && echo '*' > .downloads/.gitignore
      ln -sfn "$PWD/.downloads" ~/.cache/bazel-gitlab/content_addressable
      echo "common --repository_cache=$HOME/.cache/bazel-gitlab" >> ~/.bazelrc
    - | # only the default branch's lockfile may take effect before the check
      mode=off
      if [ "$CI_MERGE_REQUEST_TARGET_BRANCH_NAME" = "$CI_DEFAULT_BRANCH" ]; then
        [ -f MODULE.bazel.lock ] && [ ! -L MODULE.bazel.lock ] &&
          git diff --quiet "$CI_MERGE_REQUEST_DIFF_BASE_SHA" -- MODULE.bazel.lock && mode=error
      fi
      bazel run --lockfile_mode=$mode //:providers_lock -- --check --base "$CI_MERGE_REQUEST_DIFF_BASE_SHA" --forbid-downgrade
    - bazel run --lockfile_mode=error //:sync -- --check
    - bazel test --lockfile_mode=error //...
    - find .downloads -name file -mtime +6 -delete # what no merge request has used for a week

preview:
  extends: .roots
  stage: deploy
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  cache: { key: downloads, paths: [.downloads], policy: pull }
  before_script: [*link_cache, *build_roots, *write_token]
  script:
    - .git/roots ci preview --diff --lock=false --changed="$CI_MERGE_REQUEST_DIFF_BASE_SHA"
  artifacts: { when: always, expose_as: plans, paths: [plans/summary.md] }

plan:
  extends: .roots
  stage: deploy
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  resource_group: production
  environment: { name: plan, action: prepare } # for the variables of this job
  script:
    - if [ "$CI_PIPELINE_SOURCE" = web ]; then all=true; else all=false; fi # New pipeline plans every root
    - .git/roots ci plan --diff --lock-timeout=5m --all=$all
  artifacts: { when: always, paths: [plans.gpg, plans/summary.md] }

apply:
  extends: .roots
  stage: deploy
  needs: [plan]
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
      when: manual # with the variable PLANS_ID, as the log of plan says
  resource_group: production
  environment: production
  interruptible: false
  cache: [] # which jobs without approval can write
  id_tokens:
    AWS_ID_TOKEN: { aud: production } # which the role that can write requires, and the job plan lacks
  timeout: 3h # ci apply interrupts terraform in time, also if the runner allows less
  variables:
    RUNNER_SCRIPT_TIMEOUT: 170m # leaves time for after_script and the artifact
    RUNNER_AFTER_SCRIPT_TIMEOUT: 5m
  script:
    - .git/roots ci apply --lock-timeout=5m
  after_script: # also runs after a cancellation, and waits until terraform has saved its states
    - .git/roots ci stop || status=$?
    - rm -rf "/tmp/id-token-$CI_JOB_ID"
    - exit "${status:-0}"
  artifacts: { when: on_failure, paths: [unsaved.gpg] }
