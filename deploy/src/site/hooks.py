"""Adapts the manual, which is written for GitHub's Markdown and for reading in the repository, to MkDocs."""

import logging
import os
import re
from pathlib import Path

from mkdocs.structure.files import File

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
DOCS = ROOT / "docs"
LINK = re.compile(r"\[([^]]*)]\((?!https?:|mailto:|#)([^)#\s]+)(#[^)\s]*)?\)")
LISTED_PAGE = re.compile(r"(?:(\d+\. )|- )" + LINK.pattern)
log = logging.getLogger("mkdocs.hooks")


def on_config(config):
    """Derives the navigation from the index, and from the list of internals in CONTRIBUTING.md."""
    contributing = ROOT / "CONTRIBUTING.md"
    internals = next(section["Internals"] for section in navigation(contributing) if "Internals" in section)
    config["nav"] = [
        {"Contents": "README.md"},
        *navigation(DOCS / "README.md"),
        {"Internals": [{"Contributing": site_path(contributing)}, *internals]},
    ]


def navigation(index):
    """Returns a section for each heading, with the page that begins each item of its list."""
    sections, section, pages = [], [], []
    for line in index.read_text("utf-8").splitlines():
        if line.startswith("## "):
            section = pages = []
            sections.append({line[3:]: section})
        elif line.startswith("### "):
            pages = []
            section.append({line[4:]: pages})
        elif item := LISTED_PAGE.match(line):
            pages.append({(item[1] or "") + item[2]: site_path(index.parent / item[3])})
    return sections


def on_files(files, config):
    """Adds the style sheet, and the files outside the manual that its pages link to, such as the changelog."""
    files.append(File("manual.css", str(HERE), config["site_dir"], False))
    pending = list(files.documentation_pages())
    while pending:
        source = Path(pending.pop().abs_src_path)
        for _, path, _ in LINK.findall(source.read_text("utf-8")):
            target = (source.parent / path).resolve()
            if target.is_file() and site_path(target) not in files.src_uris:
                added = File(site_path(target), str(ROOT), config["site_dir"], False)
                added.abs_src_path = str(target)
                files.append(added)
                if added.is_documentation_page():
                    pending.append(added)


def on_page_markdown(markdown, page, **_):
    source = Path(page.file.abs_src_path)

    def relocate(link):
        target = (source.parent / link[2]).resolve()
        if target.is_dir():
            return link[1]
        return f"[{link[1]}]({os.path.relpath(site_path(target), os.path.dirname(page.file.src_uri) or '.')}{link[3] or ''})"

    if re.search(r"^ *```mermaid", markdown, re.MULTILINE):
        log.warning("%s has a Mermaid diagram, which needs a script from another host; use an SVG file", source)
    # The footer has the link to the next chapter.
    markdown = re.sub(r"\nNext: \[.*\)\n*\Z", "", markdown)
    # Python-Markdown shows the backslash of these escapes.
    markdown = re.sub(r"`[^`\n]*`|\\<", lambda found: "&lt;" if found[0] == "\\<" else found[0], markdown)
    markdown = re.sub(r"(?m)^ *\|.*", lambda row: re.sub(r"`[^`]*`", lambda code: code[0].replace("\\|", "|"), row[0]), markdown)
    return indent_lists(LINK.sub(relocate, markdown))


def site_path(file):
    if DOCS in file.parents:
        return file.relative_to(DOCS).as_posix()
    return "repository/" + file.relative_to(ROOT).as_posix()


def indent_lists(markdown):
    """Indents the content of list items by four spaces and separates them from it, as Python-Markdown requires."""
    lines = []
    extra, has_blocks, in_code = "", False, False
    for line in markdown.split("\n"):
        marker = None if in_code else re.match(r"\d+\. |- ", line)
        if marker:
            if has_blocks or not extra:
                lines.append("")
            extra, has_blocks = " " * max(1, 4 - len(marker[0])), False
        elif line.startswith(" ") and extra:
            has_blocks = has_blocks or not lines[-1] or "```" in line
            line = extra + line
        elif line and not in_code:
            extra = ""
        in_code ^= line.lstrip().startswith("```")
        lines.append(line)
    return "\n".join(lines)
