"""The flag //tf:on_demand. See docs/concepts/with-mirror.md#fetch-on-demand."""

visibility(["//tf/..."])

on_demand_flag = rule(
    implementation = lambda _ctx: [],
    build_setting = config.bool(flag = True),
    doc = "Whether `with_mirror` fetches a provider or a module only when an `init` needs it.",
)

def if_on_demand(value, otherwise):
    """A select() on the flag."""
    return select({Label(":is_on_demand"): value, "//conditions:default": otherwise})
