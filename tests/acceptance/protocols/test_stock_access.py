"""Who gets into a stock exchange: by a key, by a name, and by a configuration file."""

import subprocess

import pytest
from support.exchange import launch, reserved_port, serve
from support.paths import ROOT
from support.rest import Admin, Rest, send

OPTIONS = ["--stocks", "--set=fix.order_entry=0", "--set=threads.cores="]
SHIPPED = (ROOT / "docs/reference/stocks.toml").read_text()


def test_a_name_signs_requests_but_gets_no_listen_key_and_its_removal_ends_both_keys(binary, tmp_path):
    with serve(binary, tmp_path / "data", *OPTIONS, "--set=server.listen_keys=true", cwd=tmp_path) as exchange:
        env = exchange.env
        keys, base = [env["KEY_A"], "alice"], env["BASE_HTTP"]

        def signed_statuses():
            return [Rest(base, key, env["SECRET_A"]).request("GET", "/api/v3/account").status for key in keys]

        listens = [send("POST", f"{base}/api/v3/userDataStream", {"X-MBX-APIKEY": key}).status for key in keys]
        assert (len(env["KEY_A"]), listens, signed_statuses()) == (64, [200, 401], [200, 200])
        settings = '"alice"\nkind = "hmac"\ngenerate_key = true\ngenerate_secret = true'
        (tmp_path / "stocks.toml").write_text(SHIPPED.replace(settings, '"alice"\nremove = true'))
        exchange.restart()
        assert signed_statuses() == [401, 401]

        bob = Rest(base, "bob", env["SECRET_B"])
        assert bob.request("GET", "/api/v3/account").status == 200
        Admin.of_demo(env).call("DELETE", f"keys/{env['KEY_B']}")
        assert bob.request("GET", "/api/v3/account").status == 401


@pytest.mark.parametrize("working_folder", ["meant", "other", "."])
def test_a_file_names_its_own_exchange_and_not_another_on_its_port(binary, tmp_path, working_folder):
    def start(name):
        folder = tmp_path / name
        folder.mkdir()
        (folder / "stocks.toml").write_text(SHIPPED.replace(":8090", f":{port}"))
        command = [binary, "serve", *OPTIONS, "--with-parent", "--ready-file=ready"]
        return launch(command, folder / "stocks-data", folder / "ready", cwd=folder)

    def halt(name, folder):
        command = [binary, "phase", "halt", "STK001", "--config", tmp_path / name / "stocks.toml"]
        return subprocess.run(command, cwd=tmp_path / folder, capture_output=True, text=True, check=False)

    with reserved_port() as port:
        with start("meant"):
            assert halt("meant", ".").returncode == 0
        with start("other"):
            assert "another one has its address" in halt("meant", working_folder).stderr


@pytest.mark.parametrize("is_edited", [False, True])
def test_a_start_in_another_folder_does_not_apply_the_shipped_file_to_an_edited_exchange(binary, tmp_path, is_edited):
    data = tmp_path / "data"
    command = [binary, "serve", *OPTIONS, "--listen=127.0.0.1:0", f"--data={data}", "--ready-file=ready"]
    home, other = tmp_path / "home", tmp_path / "other"
    home.mkdir()
    other.mkdir()
    (home / "stocks.toml").write_text(SHIPPED.replace('name = "bob"', 'name = "carol"') if is_edited else SHIPPED)
    with launch([*command, "--with-parent"], data, home / "ready", cwd=home):
        pass
    if is_edited:
        refused = subprocess.run(command, cwd=other, capture_output=True, text=True, check=False, timeout=60)
        assert refused.returncode == 1
        assert "start in the folder that has its stocks.toml" in refused.stderr
        assert not list(other.iterdir())
    else:
        with launch([*command, "--with-parent"], data, other / "ready", cwd=other):
            assert (other / "stocks.toml").read_text() == SHIPPED
