"""The settings reference, from `barnabas config list` and `barnabas config explain`."""

import json
from pathlib import Path
from typing import Any

from page_tools import barnabas, code, prose, table

Setting = dict[str, Any]

INTRODUCTION = """\
# Settings

`barnabas config explain KEY` shows the same information for one key.
[Operations](../guide/operations.md#settings) explains which source of a value takes precedence.
"""

# The "of" field of a setting, and the heading and introduction of its section.
SCOPES = {
    "topic": ("Topic settings", "Set these per topic, at runtime. The name in parentheses is the broker-level key "
              "for the default of all topics. It has the topic key's own name for `acks.durability`, `compression.*`, "
              "`min.insync.replicas`, `produce.validation` and `unclean.leader.election.enable`. "
              "The others have none."),
    "group": ("Group settings", "Set these per consumer group or share group with `barnabas config set --group`. The "
              "name in parentheses is the broker-level key for the default of all groups. The `group.*.min.*` and "
              "`group.*.max.*` keys under [Cluster defaults](#cluster-defaults) narrow these ranges."),
    "broker": ("Cluster defaults", "Set these at runtime with `barnabas config set --cluster`, or in a broker's file."),
    "file": ("Broker settings", "A broker reads these from its properties file at startup. "
             "[Some](../guide/operations.md#settings-at-runtime) can also be changed at runtime."),
    "controller": ("Controller settings", "A controller reads these from its properties file at startup. It also "
                   "reads the broker keys for node id, listener, voters, data directory and metrics address, and "
                   "the initial cluster defaults."),
}


def row(setting: Setting, synonym: str) -> list[str]:
    name = code(setting["key"]) + (f" ({code(synonym)})" if synonym not in ("", setting["key"]) else "")
    values = setting["type"] + ("" if setting["allowed"] == "any" else f", {setting['allowed']}")
    return [name, code(setting["default"]), values, prose(setting["documentation"])]


def render(binaries: Path) -> str:
    settings: list[Setting] = json.loads(barnabas(binaries, "config", "list", "--format", "json"))["keys"]
    if unknown := {setting["of"] for setting in settings} - set(SCOPES):
        raise RuntimeError(f"add a section to SCOPES for: {sorted(unknown)}")
    synonyms: dict[str, str] = {}
    for setting in settings:
        if setting["of"] in ("topic", "group"):
            explained = json.loads(barnabas(binaries, "config", "explain", setting["key"], "--format", "json"))
            synonyms[setting["key"]] = explained.get(f"for_all_{setting['of']}s") or ""
    # A broker-level synonym appears in the row of its topic or group setting.
    settings = [one for one in settings if one["of"] != "broker" or one["key"] not in synonyms.values()]

    def section(heading: str, introduction: str, chosen: list[Setting]) -> str:
        rows = [row(setting, synonyms.get(setting["key"], "")) for setting in chosen]
        body = table(["Key", "Default", "Values", "Description"], rows)
        return f"## {heading}\n\n{introduction}\n\n{body}"

    sections = [section(*SCOPES[scope], [one for one in settings if one["of"] == scope and one["has_effect"]])
                for scope in SCOPES]
    ignored = section("Settings without effect", "These Kafka settings are accepted, stored and shown.",
                      [one for one in settings if not one["has_effect"]])
    return "\n".join([INTRODUCTION, *sections, ignored])
