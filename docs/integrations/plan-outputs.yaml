# A step for after init, which sets the outputs stdout, stderr and exitcode, as setup-terraform does.
# Code 2 means that the plan has changes, so the step passes. A step that reports a failed plan needs `if: always()`.
# The marker is random, so that no text in the plan can end an output or act as a workflow command.
# Linux limits a variable to 128 KiB, so read a longer plan from $RUNNER_TEMP/stdout.
      - id: plan
        shell: bash
        working-directory: live/dev
        run: |
          marker=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
          echo "::stop-commands::$marker"
          code=0
          terraform plan -input=false -no-color -detailed-exitcode 2>"$RUNNER_TEMP/stderr" | tee "$RUNNER_TEMP/stdout" || code=$?
          cat "$RUNNER_TEMP/stderr"
          for name in stdout stderr; do
            echo "$name<<$marker"
            cat "$RUNNER_TEMP/$name"
            printf '\n%s\n' "$marker"
          done >>"$GITHUB_OUTPUT"
          printf '\n::%s::\n' "$marker"
          echo "exitcode=$code" >>"$GITHUB_OUTPUT"
          [ "$code" = 2 ] || exit "$code"
