"""Makes JSON schemas strict, so that a field that is not described is an error."""

from typing import Any


def close(schema: Any) -> None:
    """Objects have no fields but those that are described."""
    if isinstance(schema, dict):
        if "properties" in schema:
            schema.setdefault("additionalProperties", False)
        for part in schema.values():
            close(part)
    elif isinstance(schema, list):
        for part in schema:
            close(part)
