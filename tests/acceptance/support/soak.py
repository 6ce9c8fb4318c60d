"""Whether this is a long run, as `cargo xtask soak` starts it. Only such a run has the tests marked `soak`."""

import os

IS_SOAK = bool(os.environ.get("OUTCRY_SOAK") or os.environ.get("OUTCRY_CERTIFY_RUNS"))
