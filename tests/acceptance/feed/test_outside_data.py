"""`cargo xtask fetch`, against a local repository with a made-up recording."""

import gzip
import hashlib
import json
import subprocess
import sys

from support.commands import client_environment, run
from support.paths import ROOT

SNAPSHOT = {"lastUpdateId": 5, "bids": [["99", "1"]], "asks": [["101", "2"]]}


def update(number):
    data = {"e": "depthUpdate", "E": 1, "s": "ABCUSDT", "U": number, "u": number, "b": [["98", f"{number}"]], "a": []}
    return {"stream": "abcusdt@depth@100ms", "data": data}


def test_a_file_is_saved_only_with_its_hash_and_gets_expected_results(binary, tmp_path):
    messages = [update(5), SNAPSHOT, update(6), update(7)]
    text = "".join(f"{1_700_000_000 * 10**9 + at} {json.dumps(body)}\n" for at, body in enumerate(messages))
    repository = tmp_path / "owner/name"
    run("git", "init", repository)
    (repository / "raw").write_text(text)
    run("git", "add", "raw", cwd=repository)
    run("git", "-c", "user.name=test", "-c", "user.email=test@example.test", "commit", "-m", "Add", cwd=repository)
    commit = run("git", "rev-parse", "HEAD", cwd=repository).strip()

    def fetch(sha256):
        source = f'repository = "owner/name", commit = "{commit}", path = "raw", sha256 = "{sha256}"'
        (tmp_path / "list").write_text(f'recording."raw.gz" = {{ {source} }}\nexpected.result = ["raw.gz"]\n')
        command = [sys.executable, ROOT / "tests/data/fetch", f"--server={tmp_path.as_uri()}", "--sources=list"]
        env = client_environment() | {"OUTCRY_CAPTURES": "saved"}
        return subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True, check=False)

    saved, sha256 = tmp_path / "saved/raw.gz", hashlib.sha256(text.encode()).hexdigest()
    assert "was not saved" in fetch("0" * 64).stderr
    assert not saved.exists()
    assert fetch(sha256).returncode == 0
    assert "fetching" not in fetch(sha256).stdout
    saved.write_bytes(saved.read_bytes()[:30])
    fetch(sha256)
    assert gzip.decompress(saved.read_bytes()).decode() == text
    assert "rows: 2 agree, 0 differ" in run(binary, "feed", "replay", saved, "--expect", saved.with_name("result"))
