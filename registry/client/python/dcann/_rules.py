"""Predicates on JSON values, from which the formats of grants and records are built."""

import re
from collections.abc import Callable
from typing import Any

JSON = dict[str, Any]
Rule = Callable[[Any], bool]


def matches(pattern: str) -> Rule:
    compiled = re.compile(pattern, re.ASCII | re.DOTALL)
    return lambda value: isinstance(value, str) and bool(compiled.fullmatch(value))


def integer(low: int, high: int) -> Rule:
    return lambda value: type(value) is int and low <= value <= high


def or_null(rule: Rule) -> Rule:
    return lambda value: value is None or rule(value)


def unique_list(rule: Rule, max_length: int) -> Rule:
    def is_valid(value: Any) -> bool:
        if not isinstance(value, list) or not 0 < len(value) <= max_length:
            return False
        return all(map(rule, value)) and len(set(value)) == len(value)
    return is_valid


def members(required: dict[str, Rule], optional: dict[str, Rule] | None = None) -> Rule:
    """An object with these members, and any others."""
    rules = required | (optional or {})

    def is_valid(value: Any) -> bool:
        if not isinstance(value, dict) or not required.keys() <= value.keys():
            return False
        return all(rule(value[name]) for name, rule in rules.items() if name in value)
    return is_valid


def exactly(**required: Rule) -> Rule:
    """An object with these members, and no others."""
    has_members = members(required)
    return lambda value: has_members(value) and len(value) == len(required)


is_id = matches(r"did:dcann:[a-z]{2}:bciq[a-z2-7]{52}")
is_name = matches(r"bciq[a-z2-7]{52}")
is_label = matches(r"[a-z][a-z0-9-]{0,31}")
is_month = matches(r"\d{4}-(0[1-9]|1[0-2])")
is_currency = matches(r"[A-Z]{3}")
is_http_url = matches(r"https?://([\w.-]+|\[[\da-fA-F:.]+\])(:\d{1,5})?([/?#][!-~]*)?")


def cause_in(problem: JSON) -> str | None:
    """Return the code in the member cause of an error document."""
    return problem["cause"] if is_label(problem.get("cause")) else None
