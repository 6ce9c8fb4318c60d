"""Git ignores all that an exchange writes into its folder, and nothing else."""

import subprocess

import pytest
from support.commands import background, run
from support.exchange import demo, serve
from support.rest import Admin
from support.wait import TIMEOUT_SECONDS, until

OWN = {"data/notes.md", "data/archive/BTCUSDT.csv.zst", "data/tls/own.pem", "data/feed/a.csv"}


@pytest.fixture
def project(tmp_path):
    run("git", "init", "--quiet", tmp_path)
    for name in OWN:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("made up\n")
    return tmp_path


def offered(project):
    return set(run("git", "ls-files", "--others", "--exclude-standard", cwd=project).splitlines())


def start_and_stop(binary, project):
    with serve(binary, project / "data"):
        pass


def test_a_demo_with_all_its_files_hides_none_of_the_users(binary, project):
    with demo(binary, project / "data", "--feed=generated", "--set=report.enabled=true") as exchange:
        Admin.of_demo(exchange.env).call("POST", "snapshot")
        until(lambda: any((project / "data/views").glob("snapshot-*")), "a snapshot")
        assert offered(project) == OWN
    assert offered(project) == OWN


def test_a_demo_cluster_hides_none_of_the_users_files(binary, project):
    with background([binary, "cluster", "--demo", "--listen=0", "--data", project / "data"]) as cluster:
        until((project / "data/demo.env").exists, "the cluster")
        assert offered(project) == OWN
        cluster.terminate()
        cluster.wait(TIMEOUT_SECONDS)
    assert offered(project) == OWN


@pytest.mark.parametrize("backup", ["backup", "data/backup"])
def test_a_backup_is_ignored_and_says_so(binary, project, backup):
    with demo(binary, project / "data", "--no-bots", "--set=report.enabled=true"):
        assert "git ignores" in run(binary, "backup", "data", backup, cwd=project)
    assert (project / backup / "secret.key").exists() and (project / backup / "tls/server.pem").exists()
    assert offered(project) == OWN


@pytest.mark.parametrize("command", [["backup", "data"], ["fork", "data", "--out"]])
def test_a_copy_adds_its_files_to_the_users_own_list(binary, project, command):
    start_and_stop(binary, project)
    (project / "copy").mkdir()
    (project / "copy/.gitignore").write_text("*.csv")
    run(binary, *command, "copy", cwd=project)
    (project / "copy/own.csv").write_text("made up\n")
    assert offered(project) == OWN


def test_a_fork_and_a_restored_folder_are_ignored_before_their_first_start(binary, project):
    start_and_stop(binary, project)
    run(binary, "backup", "data", "backup", cwd=project)
    before = offered(project)
    run(binary, "fork", "data", "--out", "fork", cwd=project)
    run(binary, "restore", "backup", "restored", cwd=project)
    assert (project / "fork/secret.key").exists() and (project / "restored/secret.key").exists()
    assert offered(project) == before


@pytest.mark.parametrize("text", ["*\n", "*.csv\n"])
def test_the_users_own_file_stays(binary, project, text):
    (project / "data/.gitignore").write_text(text)
    start_and_stop(binary, project)
    start_and_stop(binary, project)
    assert (project / "data/.gitignore").read_text() == text


@pytest.mark.parametrize("content", [b"", bytes(700)], ids=["empty", "zeros"])
def test_a_file_that_a_power_failure_has_emptied_is_written_again(binary, project, content):
    start_and_stop(binary, project)
    (project / "data/.gitignore").write_bytes(content)
    start_and_stop(binary, project)
    assert offered(project) == OWN


def test_the_key_of_tls_is_ignored_even_if_the_start_fails_right_after_it(binary, project):
    settings = ["--set=tls.mode=both", "--set=tls.trust_folder=data/notes.md/below-a-file"]
    start = subprocess.run([binary, "serve", "--listen=0", "--data=data", *settings], cwd=project, capture_output=True)
    assert b"tls.trust_folder: cannot write" in start.stderr
    assert (project / "data/tls/server.pem").exists()
    assert offered(project) == OWN
