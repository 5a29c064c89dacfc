package workspace

import "runtime"

// ShortLivedJVM returns startup options for a server that runs for seconds, so that optimizing its code does not pay.
func ShortLivedJVM() []string {
	return []string{"--host_jvm_args=-Xmx1g", "--host_jvm_args=-XX:TieredStopAtLevel=1", "--host_jvm_args=-XX:+UseSerialGC"}
}

// ShortLived adds a digest function in native code to ShortLivedJVM. Such a JVM would otherwise spend 40% of its time on the
// SHA-256 of terraform and the helper. Downloads and the repository cache use SHA-256 regardless.
func ShortLived() []string {
	if runtime.GOOS == "windows" { // not tried there
		return ShortLivedJVM()
	}
	return append(ShortLivedJVM(), "--digest_function=blake3")
}
