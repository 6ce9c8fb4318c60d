#!/usr/bin/env python3
"""Subsets the Inter font to the characters and weights of the web UI. Tabular digits become the default, because
a canvas cannot select them.

    pip install fonttools brotli
    npm install @fontsource-variable/inter
    gateway/web/font.py node_modules/@fontsource-variable/inter/files/inter-latin-wght-normal.woff2 \
        gateway/web/inter.woff2
"""

import sys

from fontTools import subset
from fontTools.ttLib import TTFont
from fontTools.varLib import instancer

ASCII = range(0x20, 0x7F)
SIGNS = "\u00a0\u00a9\u00b5\u00b7\u00d7\u2013\u2014\u2018\u2019\u201c\u201d\u2026\u2212\u03bc"
# Characters that appear in columns of numbers.
OF_ONE_WIDTH = "0123456789+\u2212"
# The range that the style sheets use.
WEIGHTS = (400, 600)


def tabular(font: TTFont) -> dict[str, str]:
    """Maps glyphs to their tabular (fixed-width) variants."""
    table, twins = font["GSUB"].table, {}
    records = [it for it in table.FeatureList.FeatureRecord if it.FeatureTag == "tnum"]
    for index in {index for it in records for index in it.Feature.LookupListIndex}:
        for part in table.LookupList.Lookup[index].SubTable:
            twins |= getattr(part, "ExtSubTable", part).mapping
    return twins


def main(source: str, target: str) -> None:
    font = TTFont(source)
    twins = tabular(font)
    for table in font["cmap"].tables:
        for code, glyph in table.cmap.items():
            if chr(code) in OF_ONE_WIDTH:
                table.cmap[code] = twins.get(glyph, glyph)
    options = subset.Options(flavor="woff2", layout_features=["kern", "ccmp", "case"], name_IDs=[0, 1, 2, 13, 14])
    cutter = subset.Subsetter(options)
    cutter.populate(unicodes=[*ASCII, *map(ord, SIGNS)])
    cutter.subset(font)
    instancer.instantiateVariableFont(font, {"wght": WEIGHTS}, inplace=True)
    font.flavor = "woff2"
    font.save(target)


if __name__ == "__main__":
    main(*sys.argv[1:])
