"""Runs the program of the guide on the WebSocket API as it is written."""

from support.manual import block, blocks

PAGE = "docs/guides/websocket-api.md"


def test_the_program_prints_what_the_page_shows(terminal):
    serve, run_program = (text for _, text in blocks(PAGE, "sh"))
    (terminal.folder / "trade.py").write_text("\n".join(text for _, text in blocks(PAGE, "python")))
    with terminal.serve(serve):
        assert terminal.run(run_program) == block(PAGE, "text")


def test_the_program_runs_on_stocks(terminal):
    serve, run_program = (text for _, text in blocks(PAGE, "sh"))
    (terminal.folder / "trade.py").write_text("\n".join(text for _, text in blocks(PAGE, "python")))
    with terminal.serve(serve.replace("--demo", "--demo --stocks")):
        output = terminal.run(run_program.replace("outcry-data", "outcry-stocks"))
    assert output.startswith(block(PAGE, "text").partition("report TRADE")[0])
    assert "report CANCELED CANCELED" in output
