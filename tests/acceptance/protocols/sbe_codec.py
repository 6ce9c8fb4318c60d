"""Reads and writes SBE by a schema file, independently of the exchange's codec.

The reader is strict: a wrong block length, an unknown enum value or a surplus byte fails the test. A message is a
dict of its fields, with `_name` and `_header`. Decimals are Decimal, enums are their names, and nulls are None.
"""

import math
import struct
from decimal import Decimal, localcontext
from xml.etree import ElementTree

# The namespace of Binance's own attributes.
MBX = "{https://developers.binance.com/docs/binance-spot-api-docs}"
FORMATS = {
    "char": "B", "int8": "b", "uint8": "B", "int16": "h", "uint16": "H", "int32": "i", "uint32": "I",
    "int64": "q", "uint64": "Q", "float": "f", "double": "d",
}  # fmt: skip
DEFAULT_EXPONENT = -8


class Schema:
    def __init__(self, path):
        root = ElementTree.parse(path).getroot()
        self.id = int(root.get("id"))
        self.version = int(root.get("version"))
        self.types = {node.get("name"): node for node in root.find("types")}
        messages = [node for node in root if node.tag.endswith("message")]
        self.by_id = {int(node.get("id")): node for node in messages}
        self.by_name = {node.get("name"): node for node in messages}
        self.header_names = [part.get("name") for part in self.types["messageHeader"]]
        self.header_layout = self._layout("messageHeader")

    def decode(self, data):
        header = dict(zip(self.header_names, self.header_layout.unpack_from(data), strict=True))
        assert header["schemaId"] == self.id, f"the message begins with {data[:40]!r}"
        assert header["version"] <= self.version
        node = self.by_id[header["templateId"]]
        fields, end = self._read(node, data, self.header_layout.size, header["blockLength"], header["version"], {})
        assert end == len(data), f"the length of {node.get('name')}"
        return {"_name": node.get("name"), "_header": header, **fields}

    def encode(self, name, fields, **header):
        node = self.by_name[name]
        header = {"templateId": int(node.get("id")), "schemaId": self.id, "version": self.version} | header
        header["blockLength"] = self._block_length(node, header["version"])
        body = self._write(node, fields, header["version"], {})
        return self.header_layout.pack(*(header[part] for part in self.header_names)) + body

    def as_json(self, message):
        """The message in the shape of the JSON response, by the schema's mbx:json attributes."""
        return self._json(self.by_name[message["_name"]], message)

    def _read(self, node, data, offset, block_length, version, outer_fields):
        assert block_length == self._block_length(node, version), f"{node.get('name')} in version {version}"
        fields = {}
        for member in members(node, version):
            name = member.get("name")
            if member.tag == "field":
                fields[name] = self._read_field(member, data, offset, outer_fields | fields)
                offset += self._size(member)
            elif member.tag == "group":
                fields[name], offset = self._read_group(member, data, offset, version, outer_fields | fields)
            else:
                fields[name], offset = self._read_data(member, data, offset)
        return fields, offset

    def _read_group(self, group, data, offset, version, known_fields):
        dimensions = self._dimensions(group)
        block_length, count = dimensions.unpack_from(data, offset)
        assert count <= len(data)
        offset += dimensions.size
        entries = []
        for _ in range(count):
            entry, offset = self._read(group, data, offset, block_length, version, known_fields)
            entries.append(entry)
        return entries, offset

    def _read_data(self, member, data, offset):
        prefix = self._layout(member.get("type"))
        start = offset + prefix.size
        end = start + prefix.unpack_from(data, offset)[0]
        type_name = member.get("type").lower()
        if start == end and type_name.startswith("optional"):
            return None, end
        if "messagedata" in type_name:
            return self.decode(data[start:end]), end
        return data[start:end].decode(), end

    def _read_field(self, field, data, offset, known_fields):
        if field.get("presence") == "constant":
            return enum_value(field, field.get("valueRef").split(".")[1])
        (value,) = struct.unpack_from(self._format(field), data, offset)
        if isinstance(value, bytes):
            value = int.from_bytes(value, "little", signed=True)
        if self._kind(field) == "set":
            return [name for name, bit in self._choices(field).items() if value >> bit & 1]
        if math.isnan(value) or value == self._null(field):
            assert field.get("presence") == "optional", f"{field.get('name')} is required, but null"
            return None
        if self._kind(field) == "enum":
            names = [name for name, number in self._choices(field).items() if number == value]
            assert names, f"{field.get('name')}: {value} is not a value of {field.get('type')}"
            return enum_value(field, names[0])
        exponent = field.get(MBX + "exponent")
        return scaled(value, known_fields[exponent]) if exponent else value

    def _write(self, node, fields, version, outer_fields):
        data = b""
        for member in members(node, version):
            value = fields.get(member.get("name"))
            if member.tag == "group":
                entries = value or []
                data += self._dimensions(member).pack(self._block_length(member, version), len(entries))
                data += b"".join(self._write(member, entry, version, outer_fields | fields) for entry in entries)
            elif member.tag == "data":
                text = (value or "").encode()
                data += self._layout(member.get("type")).pack(len(text)) + text
            elif member.get("presence") != "constant":
                data += struct.pack(self._format(member), self._number(member, value, outer_fields | fields))
        return data

    def _number(self, field, value, known_fields):
        if value is None and field.get("type") == "exponent8":
            return DEFAULT_EXPONENT
        if value is None:
            assert field.get("presence") == "optional", f"{field.get('name')} is required"
            return self._null(field)
        if self._kind(field) == "enum":
            return self._choices(field)[str(value)]
        if exponent := field.get(MBX + "exponent"):
            return int(scaled(value, -known_fields.get(exponent, DEFAULT_EXPONENT)))
        return value

    def _json(self, node, fields):
        result, row = {}, []
        for member in node:
            name = member.get("name")
            if name not in fields or member.get("type") == "exponent8":
                continue
            value = self._json_value(member, fields[name])
            path = member.get(MBX + "jsonPath", name)
            if path == ".." or name == "response":
                return value
            if path == "[]":
                row.append(value)
            elif value is not None:
                *parents, key = path.split(".")
                parent = result.setdefault(parents[0], {}) if parents else result
                parent[key] = value
        return row or result

    def _json_value(self, member, value):
        if member.tag == "group":
            return [self._json(member, entry) for entry in value]
        if isinstance(value, dict):
            return self.as_json(value)
        if value is None:
            return member.get(MBX + "jsonDefaultValue")
        if self._kind(member) in ("enum", "set") and not isinstance(value, bool):
            choices = self.types[member.get("type")]
            words = {choice.get("name"): choice.get(MBX + "jsonValue", choice.get("name")) for choice in choices}
            return sorted(words[name] for name in value) if isinstance(value, list) else words[value]
        return value

    def _kind(self, field):
        node = self.types.get(field.get("type"))
        return "primitive" if node is None else node.tag

    def _choices(self, field):
        """The numbers of an enum, or the bits of a set, by name."""
        node = self.types[field.get("type")]
        number = ord if node.get("encodingType") == "char" else int
        return {choice.get("name"): number(choice.text) for choice in node}

    def _primitive(self, node):
        name = node.get("primitiveType") or node.get("encodingType") or node.get("type")
        return self._primitive(self.types[name]) if name in self.types else name

    def _layout(self, composite):
        parts = [part for part in self.types[composite] if part.get("name") != "varData"]
        return struct.Struct("<" + "".join(FORMATS[self._primitive(part)] for part in parts))

    def _dimensions(self, group):
        return self._layout(group.get("dimensionType", "groupSizeEncoding"))

    def _format(self, field):
        return "16s" if field.get("type") == "mantissa128" else "<" + FORMATS[self._primitive(field)]

    def _size(self, field):
        return 0 if field.get("presence") == "constant" else struct.calcsize(self._format(field))

    def _block_length(self, node, version):
        return sum(self._size(member) for member in members(node, version) if member.tag == "field")

    def _null(self, field):
        primitive, bits = self._primitive(field), 8 * self._size(field)
        if primitive == "char":
            return 0
        return -(2 ** (bits - 1)) if primitive.startswith("int") or bits == 128 else 2**bits - 1


def members(node, version):
    return [member for member in node if int(member.get("sinceVersion", 0)) <= version]


def enum_value(field, name):
    return name == "True" if field.get("type") == "boolEnum" else name


def scaled(number, exponent):
    with localcontext(prec=60):
        return Decimal(number).scaleb(exponent)
