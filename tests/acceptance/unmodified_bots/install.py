"""Installs freqtrade, which needs other versions of Python and ccxt than the suite."""

from support.packages import python_packages
from test_freqtrade import FREQTRADE

python_packages(*FREQTRADE)
