package onpath

// isOnlyMine is true, because each user has their own temporary directory here.
func isOnlyMine(string) bool { return true }
