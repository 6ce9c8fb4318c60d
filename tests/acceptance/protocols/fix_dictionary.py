"""Checks messages against Binance's FIX dictionaries. QuickFIX's own check ends Python at the first error."""

import re
from collections import deque
from xml.etree import ElementTree

from support.folders import schemas_folder

DICTIONARIES = {"FIX_OE": "spot-fix-oe.xml", "FIX_DC": "spot-fix-oe.xml", "FIX_MD": "spot-fix-md.xml"}
FORMATS = {
    **dict.fromkeys(["INT", "SEQNUM", "LENGTH", "NUMINGROUP"], r"-?\d+"),
    **dict.fromkeys(["QTY", "PRICE", "AMT", "FLOAT"], r"-?\d+(\.\d+)?"),
    "BOOLEAN": "[YN]",
    "CHAR": ".",
    "UTCTIMESTAMP": r"\d{8}-\d\d:\d\d:\d\d(\.\d{3}|\.\d{6})?",
}


class Dictionary:
    def __init__(self, file):
        self.root = ElementTree.parse(file).getroot()
        self.fields = {field.get("name"): field for field in self.root.find("fields")}

    def members(self, elements, is_required=True):
        """By tag, each field or group, and whether it is required."""
        found = {}
        for element in elements:
            name, is_needed = element.get("name"), is_required and element.get("required") == "Y"
            if element.tag == "component":
                found |= self.members(self.root.find(f"components/*[@name='{name}']"), is_needed)
            else:
                found[int(self.fields[name].get("number"))] = element, is_needed
        return found

    def take(self, pairs, members):
        """Takes the fields of one message, or of one entry of a group."""
        missing = dict(members)
        while pairs and pairs[0][0] in missing:
            tag, value = pairs.popleft()
            element, _ = missing.pop(tag)
            field = self.fields[element.get("name")]
            allowed = "|".join(re.escape(word.get("enum")) for word in field) or FORMATS.get(field.get("type"), ".+")
            assert re.fullmatch(allowed, value), f"invalid value {tag}={value}"
            for _ in range(int(value) if element.tag == "group" else 0):
                entry = self.members(element)
                assert pairs[0][0] == next(iter(entry)), f"an entry of {tag} begins with {pairs[0]}"
                self.take(pairs, entry)
        required = [tag for tag, (_, is_required) in missing.items() if is_required]
        assert not required, f"missing tags {required} before {list(pairs)[:1]}"

    def check(self, message):
        body = self.root.find(f"messages/*[@msgtype='{message['MsgType']}']")
        assert body is not None, "unknown message type"
        pairs = deque(message.pairs)
        for part in [self.root.find("header"), body, self.root.find("trailer")]:
            self.take(pairs, self.members(part))
        assert not pairs, "fields after the trailer"


def validate(messages, port):
    """Without the dictionary it checks nothing, and the test of this function reports a skip."""
    file = schemas_folder() / DICTIONARIES[port]
    if not file.exists():
        return
    dictionary, errors = Dictionary(file), {}
    for message in messages:
        try:
            dictionary.check(message)
        except AssertionError as error:
            errors[str(error)] = message
    assert not errors, errors
