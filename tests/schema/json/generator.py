"""Random schemas, edits and values over a small vocabulary, so that they often interact.

Left out, because Python's jsonschema departs from the specification there:
- numbers that are inexact in binary: it divides floats for multipleOf;
- \\d, \\w, \\s and line ends in patterns: it runs them as Python's, not ECMA-262's;
- a boolean "items" before 2020-12: it crashes on one beside additionalItems or unevaluatedItems.
"""

import copy
import random

DRAFTS = {
    4: "http://json-schema.org/draft-04/schema#",
    6: "http://json-schema.org/draft-06/schema#",
    7: "http://json-schema.org/draft-07/schema#",
    2019: "https://json-schema.org/draft/2019-09/schema",
    2020: "https://json-schema.org/draft/2020-12/schema",
}
LIBRARY = "https://example.com/library.json"
NAMES = ["a", "b", "c", "ab"]
NUMBERS = [-1, 0, 1, 1.0, 1.5, 2, 3, 4, 6, 0.25, 2**53 + 1]
SCALARS = [None, True, False, "", "a", "b", "ab", "abc", "é😀", *NUMBERS]
TYPES = ["null", "boolean", "object", "array", "string", "number", "integer"]
PATTERNS = ["^a", "b$", "^[ab]+$", "^.{2}$", "c|é"]

# Keywords that interact. A schema draws most of its keywords from one family.
FAMILIES = [
    "type enum const minimum maximum exclusiveMinimum exclusiveMaximum multipleOf minLength maxLength pattern",
    "type properties properties required patternProperties additionalProperties unevaluatedProperties propertyNames "
    "minProperties maxProperties dependencies dependentRequired dependentSchemas",
    "type items items prefixItems additionalItems unevaluatedItems contains minContains maxContains minItems maxItems "
    "uniqueItems",
]
COMBINATORS = "allOf anyOf oneOf oneOf not if if then else $ref".split()
ONE_SCHEMA = "additionalProperties unevaluatedProperties propertyNames additionalItems unevaluatedItems contains"


class Generator:
    def __init__(self, draft, seed):
        self.draft = draft
        self.random = random.Random(f"{draft} {seed}")
        self.family = self.random.choice(FAMILIES).split()
        self.targets = []  # of a $ref anywhere
        self.recursive = []  # schemas that refer back, and so must be below a property or an item

    def some(self, choices, most):
        return self.random.sample(choices, self.random.randint(1, most))

    def value(self, depth=2):
        roll = self.random.random()
        if depth and roll < (0.7 if "properties" in self.family else 0.1):
            return {name: self.value(depth - 1) for name in self.random.sample(NAMES, self.random.randint(0, 3))}
        if depth and roll > (0.3 if "items" in self.family else 0.9):
            return [self.value(depth - 1) for _ in range(self.random.randint(0, 3))]
        return self.random.choice(SCALARS)

    def document(self):
        """A schema, and its references by name."""
        identity = "id" if self.draft == 4 else "$id"
        library = {"$schema": DRAFTS[self.draft], **self.schema(1), "definitions": {"x/y": self.schema(1)}}
        self.targets = [LIBRARY, "library.json#/definitions/x~1y"]
        anchored = {**self.schema(0), **({"$anchor": "n"} if self.draft >= 2019 else {identity: "#n"})}
        definitions = {"d": self.schema(1), "n": anchored, "e": {**self.schema(0), identity: "sub/e.json"}}
        self.targets += ["#/definitions/d", "#n", "sub/e.json"]
        root = {"$schema": DRAFTS[self.draft], identity: "https://example.com/root.json", "definitions": definitions}
        self.recursive = [{"$ref": "#"}]
        if self.draft >= 2019 and self.random.random() < 0.15:
            anchor, reference = (
                ({"$recursiveAnchor": True}, {"$recursiveRef": "#"})
                if self.draft == 2019
                else ({"$dynamicAnchor": "m"}, {"$dynamicRef": "#m"})
            )
            library.update(anchor, items=reference, properties={"a": reference})
            root.update(anchor, **{"$ref": LIBRARY})
        for _ in range(self.random.randint(1, 4)):
            self.add_keyword(root, 3)
        if self.draft <= 7:
            root.pop("$ref", None)  # it would hide the root's id
        return root, {LIBRARY: library}

    def schema(self, depth):
        schema = {}
        for _ in range(self.random.choice([0, 1, 1, 1, 2, 2, 3])):
            self.add_keyword(schema, depth)
        return schema

    def subschema(self, depth, below=False, boolean=True):
        roll = self.random.random()
        if roll < 0.15 and boolean and self.draft > 4:
            return roll < 0.05
        if roll > 0.95 and below and self.recursive:
            return dict(self.random.choice(self.recursive))
        return self.schema(depth - 1)

    def add_keyword(self, schema, depth):
        choices = self.random.choice([self.family, self.family, COMBINATORS, FAMILIES[0].split()])
        name = self.random.choice(choices if depth > 0 else FAMILIES[0].split() + ["required"] * 3)
        if name == "$ref" and not self.targets:
            return
        if name.startswith("exclusive") and self.draft == 4:
            schema[name[len("exclusive") :].lower()] = self.random.choice(NUMBERS)
        schema[name] = self.argument(name, depth)
        if name == "if":
            schema[self.random.choice(["then", "else"])] = self.subschema(depth)

    def argument(self, name, depth):
        choose = self.random.choice
        match name:
            case "type":
                return choose([choose(TYPES), self.some(TYPES, 4)])
            case "enum":
                return [self.value(1) for _ in range(self.random.randint(1, 4))]
            case "const":
                return self.value(1)
            case "exclusiveMinimum" | "exclusiveMaximum" if self.draft == 4:
                return choose([True, False])
            case "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum":
                return choose(NUMBERS)
            case "multipleOf":
                return choose([0.5, 1, 2, 3])
            case "pattern":
                return choose(PATTERNS)
            case "uniqueItems":
                return choose([True, True, False])
            case "required":
                return self.some(NAMES, 2)
            case "$ref":
                return choose(self.targets)
            case "properties" | "patternProperties":
                keys = self.some(NAMES if name == "properties" else PATTERNS, 2)
                return {key: self.subschema(depth, below=True) for key in keys}
            case "dependencies":
                return {choose(NAMES): self.argument(choose(["required", "not"]), depth)}
            case "dependentRequired":
                return {choose(NAMES): self.some(NAMES, 2)}
            case "dependentSchemas":
                return {choose(NAMES): self.subschema(depth)}
            case "items" if self.draft == 2020 or choose([True, False]):
                return self.subschema(depth, below=True, boolean=self.draft == 2020)
            case "items" | "prefixItems" | "allOf" | "anyOf" | "oneOf":
                return [self.subschema(depth, below="tems" in name) for _ in range(self.random.randint(1, 3))]
            case "not" | "if" | "then" | "else":
                return self.subschema(depth)
            case _ if name in ONE_SCHEMA.split():
                closes = name.startswith(("additional", "unevaluated")) and choose([True, False])
                return False if closes else self.subschema(depth, below=True)
        return self.random.randint(0, 3)

    def edited(self, root):
        """A copy of `root` with one or two small changes outside its definitions."""
        root = copy.deepcopy(root)
        for _ in range(self.random.randint(1, 2)):
            schema = self.random.choice(list(subschemas(root)))
            names = [name for name in schema if name not in ("id", "definitions") and name[0] != "$"]
            name = self.random.choice(names) if names else None
            roll = self.random.random()
            if name is None or roll < 0.25:
                self.add_keyword(schema, 1)
            elif roll < 0.45:
                del schema[name]
            elif name in ("anyOf", "oneOf", "allOf") and roll < 0.6:
                schema[self.random.choice(["anyOf", "oneOf", "allOf"])] = schema.pop(name)
            else:
                schema[name] = self.merged(name, schema[name], self.argument(name, 1))
        if self.draft <= 7:
            root.pop("$ref", None)
        return root

    def merged(self, name, old, new):
        if isinstance(old, list) and isinstance(new, list) and self.random.random() < 0.7:
            return old + [item for item in new[:1] if item not in old]
        return {**old, **new} if name in ("properties", "patternProperties") else new


def subschemas(schema):
    """`schema` and the objects below it that are schemas, without definitions."""
    if not isinstance(schema, dict):
        return
    yield schema
    for name, value in schema.items():
        if name in ("properties", "patternProperties", "dependencies", "dependentSchemas"):
            children = value.values()
        elif name in [*COMBINATORS, *ONE_SCHEMA.split(), "items", "prefixItems"]:
            children = value if isinstance(value, list) else [value]
        else:
            continue
        for child in children:
            yield from subschemas(child)
