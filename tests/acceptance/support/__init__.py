"""Code that the acceptance suites share."""
