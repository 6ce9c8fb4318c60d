"""A server's output goes to a pipe that is full."""

import os
from contextlib import suppress

from support.commands import background
from support.wait import TIMEOUT_SECONDS, until


def full_pipe(is_blocking):
    read_end, write_end = os.pipe()
    os.set_blocking(write_end, False)
    with suppress(BlockingIOError):
        while True:
            os.write(write_end, b"\n")
    os.set_blocking(write_end, is_blocking)
    return read_end, write_end


def serve(binary, folder, *options):
    command = [
        binary,
        "serve",
        "--demo",
        "--no-bots",
        "--set=demo.extras=none",
        "--listen=0",
        "--data",
        folder / "data",
    ]
    return [*command, f"--set=data.runtime_directory={folder}", "--ready-file", folder / "ready", *options]


def test_a_json_log_on_the_same_pipe_as_the_banner_blocks_neither_start_nor_stop(binary, tmp_path):
    read_end, write_end = full_pipe(is_blocking=True)
    command = serve(binary, tmp_path, "--set=log.format=json")
    with open(read_end, "rb"), open(write_end, "wb") as out, background(command, stdout=out, stderr=out) as process:
        until((tmp_path / "ready").exists, "the exchange")
        process.terminate()
        assert process.wait(TIMEOUT_SECONDS) == 0


def test_a_pipe_that_does_not_block_loses_no_line(binary, tmp_path):
    read_end, write_end = full_pipe(is_blocking=False)
    with open(read_end, "rb") as log, background(serve(binary, tmp_path), stderr=write_end) as process:
        os.close(write_end)
        until((tmp_path / "ready").exists, "the exchange")
        process.terminate()
        assert b"serves on http://" in log.read()
