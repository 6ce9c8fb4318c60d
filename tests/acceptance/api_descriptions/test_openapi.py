"""Checks /openapi.yaml against a running demo.

schemathesis sends valid requests (good_requests.py) and random ones for each operation. They halt markets, so this
file must run after test_asyncapi.py, as it does by its name.
"""

from pathlib import Path

from support.commands import client_environment, run
from support.soak import IS_SOAK

CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance"
# Random requests for each operation. The phase `coverage` would try the limits of each parameter too, and
# takes minutes.
EXAMPLES = 20 if IS_SOAK else 2


def test_the_status_content_type_and_body_of_every_response_are_described(env, tmp_path):
    hooks = {"SCHEMATHESIS_HOOKS": "good_requests", "PYTHONPATH": str(Path(__file__).parent)}
    command = [
        "schemathesis", "run", f"{env['BASE_HTTP']}/openapi.yaml",
        "--checks", CHECKS, "--phases", "examples,fuzzing", "--max-examples", str(EXAMPLES),
        "--generation-with-security-parameters", "false", "--generation-database", "none",
        "--seed", "1", "--workers", "2", "--continue-on-failure", "--warnings", "off", "--no-color",
    ]  # fmt: skip
    run(*command, cwd=tmp_path, env=client_environment() | env | hooks)
