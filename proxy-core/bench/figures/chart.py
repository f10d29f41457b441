"""The chart of the README."""

from xml.sax.saxutils import escape

from figures.report import title
from harness.peers import OTHERS

_PANEL_WIDTH, _LABEL_WIDTH, _BAR_WIDTH, _ROW_HEIGHT = 290, 70, 160, 19
_COLUMNS = 2
_OURS, _THEIRS, _TEXT = "#1a7f64", "#9aa4af", "#24292f"


def svg(panels: dict[str, dict[str, float]]) -> str:
    """Draws the proxies' costs below each heading, the lowest first. Each panel has its own scale."""
    panel_height = (max(map(len, panels.values())) + 2) * _ROW_HEIGHT
    width, height = _COLUMNS * _PANEL_WIDTH + 12, (len(panels) + _COLUMNS - 1) // _COLUMNS * panel_height
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
        f'font-family="sans-serif" font-size="13" fill="{_TEXT}">',
        f'<rect width="{width}" height="{height}" fill="white"/>',
    ]
    for i, (heading, costs) in enumerate(panels.items()):
        x, y = 12 + i % _COLUMNS * _PANEL_WIDTH, 24 + i // _COLUMNS * panel_height
        parts.append(f'<text x="{x}" y="{y}" font-weight="bold">{escape(heading)}</text>')
        for peer in sorted(costs, key=costs.get):
            y += _ROW_HEIGHT
            length, left = costs[peer] / max(costs.values()) * _BAR_WIDTH, x + _LABEL_WIDTH
            color = _THEIRS if peer in OTHERS else _OURS
            parts.append(f'<text x="{left - 6}" y="{y}" text-anchor="end">{escape(title(peer))}</text>')
            parts.append(f'<rect x="{left}" y="{y - 11}" width="{length:.1f}" height="13" fill="{color}"/>')
            parts.append(f'<text x="{left + length + 5:.1f}" y="{y}">{round(costs[peer], 1):g}</text>')
    return "\n".join([*parts, "</svg>"])
