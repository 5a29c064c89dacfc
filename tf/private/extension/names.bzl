"""The names that the root module has for the hub and the lock target. Only messages use them."""

load("//tf/private:entries.bzl", "consists_of")

visibility(["//tf/..."])

# People paste these names into a shell.
_PLAIN = "abcdefghijklmnopqrstuvwxyz0123456789_.-"

def read_names(settings):
    """Checks `hub_name` and `lock_target`.

    Args:
        settings: the attributes of the root module's tf.download.

    Returns:
        Both as members of a request, each None if it is not set.
    """
    hub, lock = settings.get("hub_name"), settings.get("lock_target")
    if hub and not consists_of(hub.lower(), _PLAIN):
        fail('tf.download: invalid hub_name "{}". Expected the name in use_repo, such as "tf_mirror".'.format(hub))
    if lock and not (lock.startswith("//") and consists_of(lock.lower(), _PLAIN + "/:+")):
        fail('tf.download: invalid lock_target "{}". Expected the label of your tf_providers_lock, such as "//:mirror_lock".'.format(lock))
    return {"hub_name": hub, "lock_target": lock}
