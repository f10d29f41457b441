"""MkDocs hooks that turn the Markdown of the repository into a site. Every warning fails the build."""

import json
import logging
import os
import re
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

from mkdocs.structure.files import File

_HERE = Path(__file__).resolve().parent
_TOP = _HERE.parents[2]
_DOCS = _TOP / "app/docs"
_CONSOLE = _TOP / "app/features/monitoring/src/main/resources/io/scrimplb/app/monitoring/console"
_CONTENTS = _DOCS / "README.md"
# The files that the site does not take from the same path below app/docs.
_MOVED = {
    _CONTENTS: "index.md",
    _TOP / "README.md": "overview.md",
    _TOP / "SECURITY.md": "security.md",
    _TOP / "CONTRIBUTING.md": "contributing.md",
    _TOP / "CHANGELOG.md": "changelog.md",
    _HERE / "style.css": "style.css",
    _CONSOLE / "icon.svg": "icon.svg",
}
# These pages mention every subject, so they would displace the guides in search results. "#" stands for the
# sections of the first page.
_NOT_SEARCHED = ("#", "changelog/", "development/", "reference/compatibility/", "reference/features/")
_LINK = re.compile(r"\[(?P<text>(?:[^\[\]]|\[[^\[\]]*])*)]\((?P<path>[^)#:\s]+)(?P<anchor>#[^)]*)?\)")
_log = logging.getLogger("mkdocs.hooks")


def _site_path(file: Path) -> str | None:
    """Returns None for a file that is not part of the site."""
    return _MOVED.get(file) or (str(file.relative_to(_DOCS)) if file.is_relative_to(_DOCS) else None)


def on_config(config):
    """Each heading of the table of contents becomes a section, with the pages that are first listed below it."""
    sections, heading, listed = {}, None, {"index.md"}
    for line in _CONTENTS.read_text("utf-8").splitlines():
        if line.startswith("##"):
            heading = line.lstrip("# ")
        for link in _LINK.finditer(line):
            path = _site_path((_DOCS / link["path"]).resolve())
            if heading and path and path not in listed:
                listed.add(path)
                sections.setdefault(heading, []).append({link["text"]: path})
    for page in _DOCS.rglob("*.md"):
        if _site_path(page) not in listed:
            _log.warning("%s is not listed in %s", page, _CONTENTS)
    config["nav"] = [{"Start": "index.md"}, *({name: pages} for name, pages in sections.items())]
    if config["site_url"]:
        # build-site writes this page.
        config["nav"].append({"Download": config["site_url"] + "download.html"})


def on_files(files, config):
    files.remove(files.get_file_from_path(_CONTENTS.name))
    for source, path in _MOVED.items():
        file = File(path, config["docs_dir"], config["site_dir"], config["use_directory_urls"])
        file.abs_src_path = str(source)
        files.append(file)


def on_page_markdown(markdown, page, config, **_):
    """Links follow the moved files. A link to source code leads to the repository, if its address is known."""
    source, repository = Path(page.file.abs_src_path), config["extra"]["source_url"]

    def rewrite(link: re.Match) -> str:
        target, anchor = (source.parent / link["path"]).resolve(), link["anchor"] or ""
        if not target.exists():
            _log.warning("%s links to %s, which does not exist", source, link["path"])
        elif path := _site_path(target):
            return f"[{link['text']}]({os.path.relpath(path, Path(page.file.src_path).parent)}{anchor})"
        elif repository:
            return f"[{link['text']}]({repository}/{target.relative_to(_TOP)}{anchor})"
        return link["text"]

    return _LINK.sub(rewrite, markdown)


def on_page_content(html, **_):
    return re.sub(r"<td>.*?</td>", _table_cell, html)


def _table_cell(cell: re.Match) -> str:
    # GitHub removes the backslash from an escaped bar in a table, even in code. Python-Markdown keeps it.
    html = cell[0].replace("\\|", "|")
    # Browsers may break a line after any hyphen, even inside an option.
    return re.sub(r"(?<=[ >])--[a-z-]+", r'<span class="option">\g<0></span>', html)


class _Page(HTMLParser):
    def __init__(self, file: Path) -> None:
        super().__init__()
        self.anchors, self.links = set(), set()
        self.feed(file.read_text("utf-8"))

    def handle_starttag(self, tag, attrs):
        self.anchors.update(value for name, value in attrs if name == "id")
        self.links.update(value for name, value in attrs if name == "href")


def on_post_build(config):
    site = Path(config["site_dir"]).resolve()
    _trim_search_index(site / "search/search_index.json")
    _check_anchors(site)


def _trim_search_index(file: Path) -> None:
    index = json.loads(file.read_text("utf-8"))
    index["docs"] = [section for section in index["docs"] if not section["location"].startswith(_NOT_SEARCHED)]
    file.write_text(json.dumps(index))


def _check_anchors(site: Path) -> None:
    """Checks the links to headings, which MkDocs does only from version 1.6."""
    pages = {file.parent: _Page(file) for file in site.rglob("index.html")}
    for directory, page in pages.items():
        for link in map(urlsplit, page.links):
            if link.fragment and not link.scheme:
                target = pages.get((directory / link.path).resolve())
                if not target or unquote(link.fragment) not in target.anchors:
                    _log.warning("%s links to the heading %s, which does not exist", directory, link.geturl())
