"""Man pages, from the --help of the binaries."""

import dataclasses
import gzip
import re
from collections.abc import Iterator
from pathlib import Path

from programs import PackageError, execute, run

Entries = list[tuple[str, str]]  # a term, such as a flag, and its description


@dataclasses.dataclass
class Help:
    summary: str
    usage: str
    sections: dict[str, Entries]
    footer: str


def escape(text: str) -> str:
    """One line of roff that prints `text`."""
    text = " ".join(text.split()).replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq")
    text = text.replace('"', r"\(dq").replace("`", r"\(ga").replace("~", r"\(ti").replace("^", r"\(ha")
    return r"\&" + text if text.startswith(".") else text


def term_list(entries: Entries) -> list[str]:
    return [line for term, text in entries for line in (".TP", rf"\fB{escape(term)}\fR", escape(text))]


def parse_command_help(text: str) -> Help:
    """Reads CLI11's layout: descriptions start in column 30, on the term's line or on the next."""
    head, *paragraphs = text.strip().split("\n\n")
    summary, _, usage = head.partition("\nUsage: ")
    result = Help(summary, usage, {}, "")
    for paragraph in paragraphs:
        title, *lines = paragraph.splitlines()
        if not re.fullmatch(r"[A-Z]\w+:", title):
            result.footer += paragraph + "\n"
            continue
        entries = result.sections.setdefault(title[:-1], [])
        for line, following in zip(lines, [*lines[1:], ""], strict=True):
            if line.startswith("   "):
                entries[-1] = (entries[-1][0], f"{entries[-1][1]} {line.strip()}")
            elif following.startswith("   "):
                entries.append((line.strip(), ""))
            else:
                entries.append((line[:30].strip(), line[30:]))
    return result


def commands(barnabas: Path, words: list[str]) -> Iterator[Help]:
    """The help of each runnable subcommand at or below `words`."""
    parsed = parse_command_help(run(barnabas, *words, "--help"))
    if "Subcommands" not in parsed.sections:
        yield parsed
    for name, _ in parsed.sections.get("Subcommands", []):
        yield from commands(barnabas, [*words, name])


def arguments(parsed: Help) -> Entries:
    entries = parsed.sections.get("Positionals", []) + parsed.sections.get("Options", [])
    return [entry for entry in entries if entry[0] != "-h,--help"]


def command_page(barnabas: Path, name: str) -> list[str]:
    leaves = list(commands(barnabas, [name]))
    lines = [".SH SYNOPSIS", "\n.br\n".join(escape(leaf.usage) for leaf in leaves), ".SH DESCRIPTION",
             "The options of", r"\fBbarnabas\fR(1)", "apply too."]
    for leaf in leaves:
        lines += [f'.SS "{escape(leaf.usage)}"', escape(leaf.summary), *term_list(arguments(leaf))]
    return lines


def main_page(top: Help, tools: list[str]) -> list[str]:
    pages = [(f"barnabas-{name}(1)", summary) for name, summary in top.sections["Subcommands"]]
    return [".SH SYNOPSIS", escape(top.usage), ".SH OPTIONS", *term_list(top.sections["Options"]),
            ".SH SUBCOMMANDS", *term_list(pages),
            '.SH "KAFKA TOOLS"', escape(", ".join(f"{tool}.sh(1)" for tool in tools)),
            '.SH "EXIT STATUS"', escape(top.footer.removeprefix("exit codes:"))]


def tool_page(tool: Path) -> tuple[str, list[str]]:
    """The summary and the body. Like Kafka's, these tools print their help to stderr and exit with 1."""
    ran = execute(tool, "--help")
    if not (text := (ran.stdout + ran.stderr).strip()):
        raise PackageError(f"{tool.name} --help printed nothing")
    summary, *rest = text.splitlines()
    lines = [".SH SYNOPSIS", escape(f"{tool.name} [OPTIONS]"), ".SH DESCRIPTION",
             "Replaces the Apache Kafka tool of this name."]
    for line in filter(str.strip, rest):
        flag = re.fullmatch(r"\s*(--?\S+)\s\s+(.*)", line)
        lines += term_list([(flag[1], flag[2])]) if flag else [".PP", escape(line)]
    return summary, lines


def daemon_page(daemon: Path) -> tuple[str, list[str]]:
    """The summary and the body."""
    parsed = parse_command_help(run(daemon, "--help"))
    if not parsed.usage or not arguments(parsed):
        raise PackageError(f"{daemon.name} --help has an unknown format")
    role = daemon.name.removeprefix("barnabas-")
    return parsed.summary, [
        ".SH SYNOPSIS", escape(parsed.usage), ".SH OPTIONS", *term_list(arguments(parsed)),
        ".SH ENVIRONMENT", *term_list([("KAFKA_*", "Override the file: KAFKA_NODE_ID sets node.id.")]),
        ".SH FILES", *term_list([
            (f"/etc/barnabas/{role}.properties",
             f"The settings of {daemon.name}.service. barnabas config explain KEY describes a setting."),
            (f"/etc/barnabas/{role}.env", "The environment of the service."),
            (f"/var/lib/barnabas/{role}", "The data and the log files of the service.")])]


def write_all(binaries: Path, tools: list[str], version: str, directory: Path) -> None:
    def write_page(name: str, section: int, summary: str, body: list[str]) -> None:
        related = "barnabas-broker(8), barnabas-controller(8)" if name == "barnabas" else "barnabas(1)"
        lines = [f'.TH "{escape(name.upper())}" {section} "" "Barnabas {version}" "Barnabas Manual"', ".nh", ".ad l",
                 ".SH NAME", rf"{escape(name)} \- {escape(summary.removeprefix(name + ': ').rstrip('.'))}", *body,
                 '.SH "SEE ALSO"', escape(related)]
        path = directory / f"man{section}" / f"{name}.{section}.gz"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(gzip.compress("".join(f"{line}\n" for line in lines if line).encode(), mtime=0))

    barnabas = binaries / "barnabas"
    top = parse_command_help(run(barnabas, "--help"))
    write_page("barnabas", 1, top.summary, main_page(top, tools))
    for name, summary in top.sections["Subcommands"]:
        write_page(f"barnabas-{name}", 1, summary, command_page(barnabas, name))
    for tool in tools:
        write_page(f"{tool}.sh", 1, *tool_page(binaries / f"{tool}.sh"))
    for daemon in ("barnabas-broker", "barnabas-controller"):
        write_page(daemon, 8, *daemon_page(binaries / daemon))
