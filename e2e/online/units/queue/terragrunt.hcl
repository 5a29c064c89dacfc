# TestOnlineMainJob in tests/e2e plans this unit and its sibling.
