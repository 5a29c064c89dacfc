"""The flag //tf:fast_plans. See docs/targets/plan-and-apply.md#fast-plans."""

visibility(["//tf/..."])

FastPlansInfo = provider(doc = "The value of `//tf:fast_plans`.", fields = {"enabled": "bool"})

fast_plans_flag = rule(
    implementation = lambda ctx: [FastPlansInfo(enabled = ctx.build_setting_value)],
    build_setting = config.bool(flag = True),
    doc = "Whether `plan` and `show` of root modules skip the schemas of unused types, where that pays.",
)

FAST_PLANS = attr.label(default = Label("//tf:fast_plans"))
